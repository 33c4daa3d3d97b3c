package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** Builds a user's jar with nothing but a release's API on the compiler's class path. */
final class ReleasedJar {

  private static final Path SOURCES = Path.of("src/test/resources/released");

  private ReleasedJar() {}

  /**
   * Returns the jar.
   *
   * @param api the package of the release's interfaces
   * @param payload a Java expression that reads {@code task} in a way that only this release has
   */
  static Path build(Path scratch, String release, String api, String payload) throws IOException {
    Path released = scratch.resolve("api-" + release);
    Path classes = scratch.resolve("classes-" + release);
    compile(Files.readString(SOURCES.resolve("api-" + release + ".txt")), released, released);
    compile(
        Files.readString(SOURCES.resolve("extensions.txt"))
            .replace("$RELEASE", release)
            .replace("$API", api)
            .replace("$PAYLOAD", payload),
        released,
        classes);
    Path services = Files.createDirectories(classes.resolve("META-INF/services"));
    String user = "user" + release;
    Files.write(
        services.resolve(api + ".TaskHandler"), List.of(user + ".Effect", user + ".Transactional"));
    Files.write(services.resolve(api + ".Channel"), List.of(user + ".Provider"));
    Path jar = scratch.resolve(user + ".jar");
    assertThat(
            java.util.spi.ToolProvider.findFirst("jar")
                .orElseThrow()
                .run(System.out, System.err, "cf", jar.toString(), "-C", classes.toString(), "."))
        .isZero();
    return jar;
  }

  private static void compile(String source, Path classPath, Path output) {
    JavaFileObject file =
        new SimpleJavaFileObject(URI.create("string:///Source.java"), JavaFileObject.Kind.SOURCE) {
          @Override
          public String getCharContent(boolean ignoreEncodingErrors) {
            return source;
          }

          // Allows several public types in one file.
          @Override
          public boolean isNameCompatible(String name, JavaFileObject.Kind ofKind) {
            return !name.endsWith("-info");
          }
        };
    List<String> options =
        List.of("--release", "21", "-cp", classPath.toString(), "-d", output.toString());
    StringWriter errors = new StringWriter();
    boolean compiled =
        ToolProvider.getSystemJavaCompiler()
            .getTask(errors, null, null, options, null, List.of(file))
            .call();
    assertThat(compiled).as("%s", errors).isTrue();
  }
}
