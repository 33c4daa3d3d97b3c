package io.escapement.dev;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BundledJarsTest {

  @Test
  void aFileThatTheSystemHasDeletedIsUnpackedAgain(@TempDir Path scratch) throws IOException {
    Path jar = scratch.resolve("kit.jar");
    try (FileSystem files = FileSystems.newFileSystem(jar, Map.of("create", "true"))) {
      Path lib = Files.createDirectories(files.getPath("/io/escapement/dev/distribution/lib"));
      Files.writeString(lib.resolve("a.jar"), "classes");
    }
    Path target = scratch.resolve("my files");
    BundledJars.unpackMissing(jar, target);
    Files.delete(target.resolve("lib/a.jar"));

    BundledJars.unpackMissing(jar, target);

    assertThat(target.resolve("lib/a.jar")).hasContent("classes");
  }
}
