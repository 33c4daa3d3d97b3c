package io.escapement.kafka;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.Utils;

/**
 * Finds out whether a broker's port uses TLS. Kafka's clients report a wrong {@code
 * security.protocol} only as a timeout. The probe sends no credentials.
 */
final class ListenerProbe {

  enum Transport {
    PLAINTEXT,
    TLS,
    UNKNOWN
  }

  private static final int TIMEOUT_MILLIS = 1_000;
  private static final short API_VERSIONS = 18;
  private static final int CORRELATION_ID = 0x45534350;

  /** The record type of an alert, and the major version. */
  private static final short TLS_ALERT = 0x1503;

  private ListenerProbe() {}

  /** Asks the first of the servers, which are separated by commas, that gives an answer. */
  static Transport transport(String servers) {
    for (String server : servers.split(",", -1)) {
      Transport transport = ask(server.strip());
      if (transport != Transport.UNKNOWN) {
        return transport;
      }
    }
    return Transport.UNKNOWN;
  }

  private static Transport ask(String server) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(Utils.getHost(server), Utils.getPort(server)), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      // Version 0 of the one request that needs no login, without a client id.
      ByteBuffer request = ByteBuffer.allocate(14).putInt(10).putShort(API_VERSIONS);
      request.putShort((short) 0).putInt(CORRELATION_ID).putShort((short) -1);
      socket.getOutputStream().write(request.array());
      ByteBuffer answer = ByteBuffer.wrap(socket.getInputStream().readNBytes(7));
      if (answer.limit() < 7) {
        return Transport.UNKNOWN;
      }
      if (answer.getShort(0) == TLS_ALERT) {
        return Transport.TLS;
      }
      // An alert has only seven bytes, which end within the correlation id.
      return answer.getShort(4) == (CORRELATION_ID >> 16) ? Transport.PLAINTEXT : Transport.UNKNOWN;
    } catch (IOException | RuntimeException e) {
      return Transport.UNKNOWN;
    }
  }
}
