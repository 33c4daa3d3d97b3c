package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.JavaProcess;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BenchProcessTest {

  @Test
  void settingsFromTheShellDoNotRedirectASide() {
    Map<String, String> shell =
        Map.of(
            "SPRING_DATASOURCE_URL", "shell", "ESCAPEMENT_LEDGER_URL", "shell", "OTHER", "shell");
    JavaProcess.Builder program =
        JavaProcess.of(PrintEnvironment.class).environment(inherited -> inherited.putAll(shell));
    try (JavaProcess side = BenchProcess.launch("side", program, Map.of())) {
      assertThat(side.awaitExit()).isZero();
      assertThat(side.output().lines().filter(line -> line.endsWith("=shell")))
          .containsExactly("OTHER=shell");
    }
  }

  static final class PrintEnvironment {
    public static void main(String[] arguments) {
      System.getenv().forEach((name, value) -> System.out.println(name + "=" + value));
    }
  }
}
