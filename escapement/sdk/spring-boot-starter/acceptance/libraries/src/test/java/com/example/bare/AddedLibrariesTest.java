package com.example.bare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.escapement.spring.EscapementAutoConfiguration;
import io.escapement.tasks.Jackson2Codec;
import io.escapement.tasks.PayloadCodec;
import java.io.File;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Spring Boot and Hibernate choose by what is on the class path. */
class AddedLibrariesTest {
  private static final List<File> JARS =
      Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
          .map(File::new)
          .filter(File::isFile)
          .toList();

  /** Every Spring Boot application has the first three; the others run this test. */
  private static final String NOT_ADDED =
      "spring-(boot|boot-autoconfigure|aop|beans|context|core|expression)|commons-logging|micrometer-(commons|observation)"
          + "|junit-.*|opentest4j|apiguardian-api|assertj-core|byte-buddy";

  record Remind(@JsonProperty("cart_id") long cart, Instant at) {}

  @Test
  void onlyTheseLibrariesAreAdded() {
    assertThat(
            JARS.stream()
                .map(jar -> jar.getName().replaceFirst("-\\d.*", ""))
                .filter(name -> !name.matches(NOT_ADDED)))
        .as(
            "if no auto-configuration reacts to a new library, add it here and in docs/reference/spring.md; otherwise to escapement-shaded")
        .containsExactlyInAnyOrder(
            "escapement-spring-boot-starter",
            "escapement-api",
            "escapement-client",
            "escapement-runtime",
            "escapement-shaded",
            "timer-wheel",
            "escapement-server",
            "escapement-dev",
            "escapement-test",
            "jackson-annotations",
            "jspecify",
            "kafka-clients",
            "lz4-java",
            "snappy-java",
            "zstd-jni",
            "micrometer-core",
            "HdrHistogram",
            "opentelemetry-api",
            "opentelemetry-common",
            "opentelemetry-context",
            "postgresql",
            "checker-qual",
            "slf4j-api");
  }

  @Test
  void ourJarsHaveNoClassesOrServicesUnderOtherNames() throws IOException {
    List<File> ours = JARS.stream().filter(jar -> jar.getName().startsWith("escapement-")).toList();
    assertThat(ours).isNotEmpty();
    for (File file : ours) {
      try (ZipFile jar = new ZipFile(file)) {
        assertThat(
                jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.matches(".*\\.class|META-INF/services/.+")))
            .filteredOn(name -> !name.matches("(META-INF/services/)?io.escapement.*"))
            .as(file.getName())
            .isEmpty();
      }
    }
  }

  @Test
  void anApplicationWithoutJacksonStartsAndHasTheCodec() throws IOException {
    try (AnnotationConfigApplicationContext application =
        new AnnotationConfigApplicationContext()) {
      application.register(EscapementAutoConfiguration.class);
      application.registerBean(PayloadCodec.class, () -> new Jackson2Codec());
      application.refresh();
      PayloadCodec codec = application.getBean(PayloadCodec.class);
      Remind task = new Remind(7, Instant.EPOCH);

      assertThat(new String(codec.write(task), UTF_8))
          .isEqualTo("{\"cart_id\":7,\"at\":\"1970-01-01T00:00:00Z\"}");
      assertThat(codec.read(codec.write(task), Remind.class)).isEqualTo(task);
    }
  }
}
