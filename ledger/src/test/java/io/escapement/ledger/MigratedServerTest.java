package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MigratedServerTest {
  @TempDir Path code;

  @Test
  void theChecksumFollowsTheTextAndTheNameOfAMigration() throws IOException {
    Path file = Files.createDirectories(code.resolve("migration")).resolve("R__1.sql");
    Files.writeString(file, "select 1");
    long original = checksum();

    Files.writeString(file, "select 2");
    assertThat(checksum()).isNotEqualTo(original);
    Files.writeString(file, "select 1");
    assertThat(checksum()).isEqualTo(original);
    Files.move(file, file.resolveSibling("R__2.sql"));
    assertThat(checksum()).isNotEqualTo(original);
  }

  private long checksum() throws IOException {
    CRC32 checksum = new CRC32();
    MigratedServer.add(checksum, code);
    return checksum.getValue();
  }
}
