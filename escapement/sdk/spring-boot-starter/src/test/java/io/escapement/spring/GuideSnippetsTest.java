package io.escapement.spring;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.GuidePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java blocks of the guides compile, and use nothing deprecated. */
@Tag("long")
class GuideSnippetsTest {

  /** DocsTest finds the blocks of these pages in applications that are built and run. */
  private static final Set<String> QUOTING_PAGES =
      Set.of("start/applications", "start/existing", "guides/testing", "guides/interceptors");

  private static final String IMPORTS =
      """
      import static io.escapement.tasks.TaskOptions.*;
      import static java.time.Duration.*;
      import io.escapement.api.*;
      import io.escapement.client.*;
      import io.escapement.spring.*;
      import io.escapement.tasks.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      import org.apache.kafka.clients.producer.ProducerRecord;
      import org.springframework.beans.factory.annotation.Autowired;
      import org.springframework.context.annotation.Bean;
      import org.springframework.kafka.listener.CommonErrorHandler;
      """;

  /** What the guides assume that the reader has. */
  private static final String APPLICATION =
      """
      class Application {
        record ChargeFee() {}
        record CloseBooking(long id) {}
        record IndexPage() {}
        record Invoice(long id, byte[] pdf) {}
        record OrderPaid(long id) {}
        record PriceTrip(long id) {}
        record Quote() {}
        record RemindCart(String customer, List<String> items) {}
        record RenderInvoice(long id) {}
        record SendReport(long id) {}
        interface Booking { void close(); }
        interface Service {
          Quote calculate(long id);
          void deleteClosedBefore(Instant time);
          Optional<Booking> findById(long id);
          void refund(long order, String idempotencyKey);
          byte[] render(long id);
          void save(Invoice invoice);
        }
        Service invoices, payments, quotes, renderer, repository;
        String customer, reminder;
        List<String> items;
        EscapementClient client;
        Schedules schedules;
        Tasks tasks;
      }""";

  @TempDir Path directory;

  @Test
  void everyBlockCompiles() throws IOException {
    Map<String, String> pages = new TreeMap<>();
    for (GuidePage page : GuidePage.all()) {
      String code =
          page.blocks().stream()
              .filter(block -> block.language().equals("java"))
              .map(GuidePage.Block::text)
              .filter(text -> !text.contains("record Mailer(")) // DocsTest checks this one too
              .collect(joining("\n"));
      if (!code.isEmpty() && !QUOTING_PAGES.contains(page.name())) {
        pages.put(page.name().replaceAll("\\W", "_"), code);
      }
    }
    assertThat(pages).containsKey("guides_tasks");
    assertThat(findings(pages)).isEmpty();
  }

  @Test
  void anUnknownMethodAndADeprecatedOneAreReported() throws IOException {
    assertThat(findings(Map.of("unknown", "tasks.postpone(17);")))
        .singleElement()
        .asString()
        .contains("postpone");
    assertThat(findings(Map.of("old", "new Date().getYear();")))
        .singleElement()
        .asString()
        .contains("getYear");
  }

  private List<String> findings(Map<String, String> pages) throws IOException {
    List<Path> sources = new ArrayList<>(List.of(write("Application", APPLICATION)));
    for (Map.Entry<String, String> page : pages.entrySet()) {
      sources.add(write(page.getKey(), asClass(page.getKey(), page.getValue())));
    }
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
    List<String> options = List.of("-proc:none", "-Xlint:deprecation", "-d", directory.toString());
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      compiler
          .getTask(null, files, found, options, null, files.getJavaFileObjectsFromPaths(sources))
          .call();
    }
    return found.getDiagnostics().stream().map(Object::toString).toList();
  }

  private Path write(String name, String source) throws IOException {
    return Files.writeString(directory.resolve(name + ".java"), IMPORTS + source);
  }

  /** A paragraph of code has either imports, or annotated members, or statements. */
  private static String asClass(String name, String code) {
    StringBuilder imports = new StringBuilder();
    StringBuilder members = new StringBuilder();
    for (String paragraph : code.replace("…", "").split("\n\n(?! )", -1)) {
      if (paragraph.startsWith("import ")) {
        imports.append(paragraph).append('\n');
      } else {
        members.append(paragraph.startsWith("@") ? paragraph + "\n" : "{\n" + paragraph + "\n}\n");
      }
    }
    // The constructor lets the initializers throw checked exceptions.
    return "%sclass %s extends Application {\n%s%s() throws Exception {}}"
        .formatted(imports, name, members, name);
  }
}
