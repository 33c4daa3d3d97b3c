package io.escapement.bench.jpa;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Runs in several turns in one JVM, for the benchmark's {@code WarmProcess}. A line of standard
 * input names a turn's settings file, and an empty line ends the turn. Lines between them are
 * commands for {@link TimedSide}.
 */
@SpringBootApplication
class JpaBenchApplication {

  private static final String RUN = "run with: ";

  public static void main(String[] arguments)
      throws IOException, InterruptedException, TimeoutException {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      ConfigurableApplicationContext turn =
          SpringApplication.run(
              JpaBenchApplication.class,
              "--spring.config.additional-location=file:" + line.substring(RUN.length()));
      try (turn) {
        System.out.println("the application runs;");
        for (line = input.readLine(); line != null && !line.isEmpty(); line = input.readLine()) {
          turn.getBean(TimedSide.class).execute(line);
        }
      }
      System.out.println("ended");
    }
  }
}
