package com.example.bare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * An application can't upgrade the libraries inside these jars. The second has the distribution.
 */
class BundledLibrariesTest {

  @ParameterizedTest(name = "{0} has {1} {2} or newer, for {3}")
  @CsvSource({
    "escapement-server, postgresql, 42.7.14, CVE-2026-54291",
    "escapement-server, lz4-java, 1.11.1, CVE-2026-59949",
    "escapement-dev, postgresql, 42.7.14, CVE-2026-54291",
    "escapement-dev, lz4-java, 1.11.1, CVE-2026-59949",
    "escapement-dev, logback-core, 1.5.25, CVE-2025-11226 and CVE-2026-1225"
  })
  void knownVulnerabilitiesAreFixed(String bundle, String library, String fixed, String advisory)
      throws IOException {

    File file =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .map(File::new)
            .filter(jar -> jar.getName().startsWith(bundle))
            .findFirst()
            .orElseThrow();
    try (ZipFile jar = new ZipFile(file)) {
      List<Version> versions =
          jar.stream()
              .map(entry -> new File(entry.getName()).getName())
              .filter(name -> name.matches(library + "-\\d.*\\.jar"))
              .map(
                  name ->
                      Version.parse(name.substring(library.length() + 1, name.lastIndexOf('.'))))
              .toList();

      assertThat(versions)
          .as(advisory)
          .isNotEmpty()
          .allMatch(one -> one.compareTo(Version.parse(fixed)) >= 0);
    }
  }
}
