package com.example.shop;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;

/** A mail server that misbehaves at one step of its first connection. */
final class SmtpMock implements AutoCloseable {

  /** Mails that were taken, with or without a reply. */
  final AtomicInteger queued = new AtomicInteger();

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));

  /**
   * @param step {@code greeting}, a command, or the final dot
   * @param fault the reply, or {@code drop}
   */
  SmtpMock(String step, String fault) throws IOException {
    Thread.ofPlatform().daemon().start(() -> serve(step, fault));
  }

  int port() {
    return server.getLocalPort();
  }

  private void serve(String step, String fault) {
    for (boolean first = true; !server.isClosed(); first = false) {
      try (Socket client = server.accept()) {
        talk(client, first ? step : "never", fault);
      } catch (IOException closed) {
        // By the client or by the test.
      }
    }
  }

  private void talk(Socket client, String step, String fault) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII));
    String reply = "";
    for (String line = "greeting"; line != null; line = in.readLine()) {
      if (reply.startsWith("354") && !line.equals(".")) {
        continue;
      }
      reply = line.startsWith(step) ? fault : usualReply(line);
      if (line.equals(".") && !reply.matches("[45].*")) {
        queued.incrementAndGet();
      }
      if (reply.equals("drop")) {
        return;
      }
      client.getOutputStream().write((reply + "\r\n").getBytes(US_ASCII));
    }
  }

  private static String usualReply(String line) {
    return switch (line) {
      case "greeting" -> "220 mock";
      case "DATA" -> "354 go on";
      case "QUIT" -> "221 bye";
      default -> "250 ok";
    };
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
