package io.escapement.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HexFormat;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tukaani.xz.XZInputStream;

class PostgresBinariesTest {

  /** The patterns match the magic number of ELF or of a universal binary, and the processor. */
  @Tag("long")
  @EnabledIfSystemProperty(named = "chaos", matches = "true", disabledReason = "runs with -Pchaos")
  @Execution(ExecutionMode.CONCURRENT)
  @ParameterizedTest
  @CsvSource({
    "Linux, amd64, 7f454c46.{28}3e00.*",
    "Linux, aarch64, 7f454c46.{28}b700.*",
    "Mac OS X, aarch64, cafebabe.{8}(?=(.{40})*01000007)(.{40})*0100000c.*"
  })
  void eachPlatformGetsAServerThatWasCompiledForIt(
      String system, String architecture, String header) throws IOException {
    PostgresBinaries chosen = PostgresBinaries.select(system, architecture, file -> true);

    try (var tar =
        new TarArchiveInputStream(new XZInputStream(chosen.getPgBinary(system, architecture)))) {
      while (!tar.getNextEntry().getName().endsWith("bin/postgres")) {}
      assertThat(HexFormat.of().formatHex(tar.readNBytes(48))).matches(header);
    }
  }

  @Test
  void bothProcessorsOfMacsGetTheUniversalBinary() {
    assertThat(PostgresBinaries.select("Mac OS X", "x86_64", file -> true))
        .isEqualTo(PostgresBinaries.select("Mac OS X", "aarch64", file -> true));
  }

  @ParameterizedTest
  @CsvSource({
    "Windows 11, amd64, true, Windows 11 (amd64)",
    "FreeBSD, aarch64, true, FreeBSD (aarch64)",
    "Linux, riscv64, true, Linux (riscv64)",
    "Linux, amd64, false, Linux without glibc"
  })
  void otherPlatformsAreToldTheAlternatives(
      String system, String architecture, boolean glibc, String name) {
    assertThatThrownBy(() -> PostgresBinaries.select(system, architecture, file -> glibc))
        .isInstanceOf(EmbeddedStartException.class)
        .hasMessageContainingAll(name, "Docker Compose", "escapement-test.servers=containers");
  }
}
