package com.example.booking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.web.client.RestClient;

/** Starts the main class as a developer does. Your application needs no such test. */
class FirstRunTest {

  @TempDir Path scratch;

  @Test
  void theDevelopmentServersRunATaskThatWasScheduledBeforeTheApplicationWasKilled()
      throws Exception {
    String id;
    List<ProcessHandle> servers;
    try (JavaProcess first = start()) {
      id = web(first).post().uri("/bookings?guest=anna").retrieve().body(String.class);
      servers = servers(first);
      first.kill();
    }
    // At once, while the first servers are still stopping.
    try (JavaProcess second = start()) {
      RestClient web = web(second);
      assertThat(servers).noneMatch(ProcessHandle::isAlive);
      servers = servers(second);
      String console = find(second, "Development servers: .* console (http\\S+)");
      assertThat(RestClient.create(console).get().uri("/work").retrieve().body(String.class))
          .contains("booking.close");
      assertThat(state(web, id)).isEqualTo("OPEN");

      JdbcClient.create(
              new DriverManagerDataSource(find(second, "database (jdbc\\S+)"), "shop", ""))
          .sql("select * from escapement.reschedule_request('/shop', ?, now())")
          .param("booking.close/" + id)
          .query()
          .singleRow();
      await().atMost(JavaProcess.LIMIT).until(() -> state(web, id), "CLOSED"::equals);
    } finally {
      servers.forEach(server -> server.onExit().join());
    }
    assertThat(scratch.resolve("data/.gitignore")).hasContent("*");
  }

  private JavaProcess start() {
    return JavaProcess.of(
            BookingApplication.class,
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--escapement.dev.directory=" + scratch.resolve("data"))
        .start();
  }

  /** Escapement's process, which contains the broker, and PostgreSQL. */
  private List<ProcessHandle> servers(JavaProcess application) throws Exception {
    String postgres =
        Files.readAllLines(scratch.resolve("data/postgres/postmaster.pid")).getFirst();
    return List.of(
        ProcessHandle.of(application.pid()).orElseThrow().children().findAny().orElseThrow(),
        ProcessHandle.of(Long.parseLong(postgres)).orElseThrow());
  }

  private static RestClient web(JavaProcess application) {
    application.awaitLine(line -> line.contains("Started "));
    String password = find(application, "generated security password: (\\S+)");
    return RestClient.builder()
        .baseUrl("http://127.0.0.1:" + find(application, "started on port (\\d+)"))
        .defaultHeaders(headers -> headers.setBasicAuth("user", password))
        .build();
  }

  private static String state(RestClient web, String id) {
    return web.get().uri("/bookings/" + id).retrieve().body(String.class);
  }

  private static String find(JavaProcess application, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(application.output());
    assertThat(found.find()).as(application.output()).isTrue();
    return found.group(1);
  }
}
