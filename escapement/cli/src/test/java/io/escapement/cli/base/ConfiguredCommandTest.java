package io.escapement.cli.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

class ConfiguredCommandTest {
  @Test
  void aSuggestedCommandCanBePastedIntoAShell() {
    ConfiguredCommand command =
        new ConfiguredCommand() {
          @Override
          public Integer call() {
            return DONE;
          }
        };
    command.attach(
        CommandSpec.create(), System.out, System.err, Map.of("ESCAPEMENT_HOME", "/my programs"));

    assertThat(command.launcher()).isEqualTo("'/my programs/bin/escapement'");
  }
}
