package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The Python and Node libraries install the ledger into test databases. Their script is committed,
 * because an installation from a git URL has no JVM to build it.
 */
class LibrarySqlTest {

  private static final Path MODULE = Path.of(System.getProperty("basedir", "."));

  @ParameterizedTest
  @ValueSource(strings = {"python/src/escapement", "node"})
  void aLibraryHasTheScriptOfThisBuild(String folder) throws IOException {
    Path file = MODULE.resolve("../escapement/sdk/" + folder + "/ledger.sql.gz").normalize();
    String script = script();
    if (Boolean.getBoolean("schema.write") && !script.equals(read(file))) {
      Files.write(file, compress(script));
    }
    assertThat(script.equals(read(file)))
        .withFailMessage(
            "%s is outdated. Write it anew:%n  ./mvnw test -pl escapement/tools/embedded,ledger"
                + " -Dtest=LibrarySqlTest -Dsurefire.failIfNoSpecifiedTests=false -Dschema.write=true",
            file)
        .isTrue();
  }

  static String script() throws IOException {
    String ledger = LedgerInstall.statement() + kit("time") + kit("clean") + kit("advance");
    String script =
        kit("install").replace("@ROLES@", LedgerRepair.CREATE_ROLES).replace("@LEDGER@", ledger);
    return script.replace("@VERSION@", UUID.nameUUIDFromBytes(script.getBytes(UTF_8)).toString());
  }

  private static String kit(String name) throws IOException {
    return Files.readString(MODULE.resolve("src/testkit/" + name + ".sql"));
  }

  /** Each migration is a gzip member of its own, so that git stores a change as a small delta. */
  private static byte[] compress(String script) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (String part : script.split("(?<=\n)(?=-- R__)", -1)) {
      try (OutputStream member = new GZIPOutputStream(all)) {
        member.write(part.getBytes(UTF_8));
      }
    }
    return all.toByteArray();
  }

  private static String read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return "";
    }
    try (InputStream text = new GZIPInputStream(Files.newInputStream(file))) {
      return new String(text.readAllBytes(), UTF_8);
    }
  }
}
