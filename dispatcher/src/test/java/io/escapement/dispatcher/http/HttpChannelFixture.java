package io.escapement.dispatcher.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.api.Call;
import io.escapement.api.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.jspecify.annotations.Nullable;

/** Channels out of files, and calls to send through them. */
final class HttpChannelFixture {

  private static final Instant CLAIMED_AT = Instant.ofEpochSecond(1_700_000_000);

  private HttpChannelFixture() {}

  static HttpChannel channel(Path directory, String file) {
    return channel(directory, file, SystemDefaultDnsResolver.INSTANCE);
  }

  static HttpChannel channel(Path directory, String file, DnsResolver names) {
    return channel(directory, file, names, PublicAddressResolver::isPublic);
  }

  static HttpChannel channel(
      Path directory, String file, DnsResolver names, PublicAddressResolver.AddressRule rule) {
    try {
      Path its = Files.createTempDirectory(directory, "channels");
      Files.writeString(its.resolve("test.properties"), file);
      return new HttpChannel(HttpChannelFiles.read(its, name -> null).get(0), names, rule);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Resolves these names, and no others, to loopback. */
  static InMemoryDnsResolver loopback(String... hosts) {
    InMemoryDnsResolver names = new InMemoryDnsResolver();
    names.add("127.0.0.1", InetAddress.getLoopbackAddress());
    for (String host : hosts) {
      names.add(host, InetAddress.getLoopbackAddress());
    }
    return names;
  }

  static Call call() {
    return call(null);
  }

  static Call call(@Nullable String address) {
    return call(address, "x", Duration.ofMinutes(1));
  }

  static Call call(@Nullable String address, String value, Duration timeout) {
    return call(address, "application/json", value.getBytes(UTF_8), CLAIMED_AT, timeout);
  }

  static Call call(
      @Nullable String address,
      @Nullable String contentType,
      byte[] data,
      Instant claimedAt,
      Duration timeout) {
    Task task =
        new Task(
            7,
            1,
            2,
            "acme",
            "kind",
            "/source",
            "id",
            "anna\r\nand 日",
            Instant.EPOCH,
            claimedAt,
            "ledger-7",
            contentType,
            data);
    return new Call(task, address, false, timeout);
  }
}
