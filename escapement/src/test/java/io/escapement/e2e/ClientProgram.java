package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Request;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;

/**
 * A user's program; {@link ClientProcess} runs it. Each line of its input is an event, or the size
 * of one, and is answered with the receipt. Arguments: the brokers and the prefix.
 */
final class ClientProgram {

  private ClientProgram() {}

  public static void main(String[] arguments) throws IOException {
    ClientConfig config =
        ClientConfig.of(arguments[0]).withPrefix(arguments[1]).withDeadline(Duration.ofSeconds(4));
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try (EscapementClient client = EscapementClient.connectInBackground(config)) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        byte[] event =
            line.matches("\\d+") ? new byte[Integer.parseInt(line)] : line.getBytes(UTF_8);
        System.out.println(client.submit(Request.ofEvent(event)).join());
      }
    }
  }
}
