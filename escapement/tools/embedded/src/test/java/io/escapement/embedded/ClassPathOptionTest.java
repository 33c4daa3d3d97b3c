package io.escapement.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClassPathOptionTest {

  @Test
  void aClassPathThatIsTooLongForACommandLineArrivesUnchanged() throws Exception {
    String classPath = "\\Program Files\\new\\tool.jar;".repeat(1_500);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ClassPathOption.of(classPath));
    command.addAll(List.of("-XshowSettings:properties", "-version"));

    assertThat(String.join(" ", command)).hasSizeLessThan(32_767);
    try (var output = new ProcessBuilder(command).start().errorReader()) {
      assertThat(output.lines().map(String::strip)).contains("java.class.path = " + classPath);
    }
  }
}
