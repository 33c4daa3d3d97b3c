package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.e2e.Distribution.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Order(1)
class UpEndToEndTest {

  private static final String READY = "Ctrl-C stops it.";

  @TempDir private Path scratch;

  @Test
  void theWholeStackIsUsedStoppedKilledAndFindsItsDataAgain() throws Exception {
    Distribution escapement = Distribution.full(scratch);
    Path events = scratch.resolve("events.jsonl");
    Files.writeString(
        events,
        "{\"specversion\":\"1.0\",\"source\":\"/me\",\"id\":\"1\",\"tenant\":\"north\","
            + "\"type\":\"demo.invoice.issue\"}\n");
    Path bad = scratch.resolve("bad.jsonl");
    Files.writeString(bad, "no JSON\n");

    try (PartProcess up = up(escapement)) {
      assertDecided(submit(escapement, up, events), 0, "accepted");
      assertDecided(submit(escapement, up, bad, "--raw"), 1, "invalid");
      Result status = escapement.run("status", "--ledger-url=" + jdbcUrl(up));
      assertThat(status.exit()).as(status.err()).isZero();
      assertThat(status.out()).startsWith("All is well.").contains("(whole ledger)", "lateness: ");
      Result shown = escapement.run("show", "/me", "1", "--ledger-url=" + jdbcUrl(up));
      assertThat(shown.exit()).as(shown.err()).isZero();
      assertThat(shown.out()).contains("ACCEPTED", "kind demo.invoice.issue, tenant north");
      Result unknown = escapement.run("show", "/me", "2", "--ledger-url=" + jdbcUrl(up));
      assertThat(unknown.exit()).isEqualTo(1);
      assertThat(unknown.out()).startsWith("the ledger does not know 2 from /me: ");

      Result second =
          escapement.run("up", "--data-dir=data", "--up-postgres-port=0", "--up-kafka-port=0");
      assertThat(second.exit()).isEqualTo(1);
      assertThat(second.err())
          .isEqualTo(
              "escapement: data.dir: "
                  + scratch.resolve("data")
                  + " is in use by process "
                  + up.pid()
                  + "; stop that process, or choose another directory with --data-dir\n");

      Result stopped = up.stop();
      assertThat(stopped.exit()).isZero();
      assertThat(stopped.err()).isEmpty();
      assertThat(stopped.out()).contains("finishing running tasks", "the data is in");
    }
    try (PartProcess again =
        PartProcess.start(
            escapement,
            "}",
            "up",
            "--json",
            "--sample",
            "--data-dir=data",
            "--up-postgres-port=0",
            "--up-kafka-port=0")) {
      assertThat(again.said()).hasLineCount(1);
      JsonNode addresses = new ObjectMapper().readTree(again.said());
      assertThat(addresses.fieldNames())
          .toIterable()
          .containsExactly(
              "ledgerUrl", "ledgerUser", "bootstrapServers", "topicsPrefix", "console", "metrics");
      String kafka = "--kafka-bootstrap-servers=" + addresses.get("bootstrapServers").asText();
      assertDecided(escapement.run("submit", events.toString(), kafka), 0, "replay");
      // A timer, a failed attempt and a follower, from requests that came through Kafka.
      String ledger = addresses.get("ledgerUrl").asText();
      String ofSample = "escapement.requests where namespace like '/demo/%' and ";
      await().until(() -> count(ledger, ofSample + "due_at > now() + '1 hour'") > 0);
      await().until(() -> count(ledger, ofSample + "outcome = 'FAILED'") > 0);
      await().until(() -> count(ledger, "escapement.blocked_keys") > 0);
      assertThat(count(ledger, "escapement.schedules")).isEqualTo(2);
      again.kill();
    }
    // The database has outlived the kill; it is stopped before the next one starts.
    try (PartProcess afterKill = up(escapement)) {
      assertDecided(submit(escapement, afterKill, events), 0, "replay");
      assertThat(count(jdbcUrl(afterKill), "escapement.schedules")).isZero();
      assertThat(count(jdbcUrl(afterKill), "escapement.requests where due_at > now() + '1 hour'"))
          .isZero();
      Result audit = escapement.run("audit", "--ledger-url=" + jdbcUrl(afterKill));
      assertThat(audit.exit()).as(audit.out()).isZero();
      // Impatience: the second signal does not wait for what the first one began.
      afterKill.signal();
      afterKill.signal();
      Result ended = afterKill.stop();
      assertThat(ended.exit()).isIn(0, 130);
    }
  }

  private static PartProcess up(Distribution escapement) throws Exception {
    return PartProcess.start(
        escapement, READY, "up", "--data-dir=data", "--up-postgres-port=0", "--up-kafka-port=0");
  }

  private static Result submit(Distribution escapement, PartProcess up, Path file, String... more)
      throws Exception {
    String[] arguments = new String[3 + more.length];
    arguments[0] = "submit";
    arguments[1] = file.toString();
    arguments[2] = "--kafka-bootstrap-servers=" + find(up, "Kafka\\s+(\\S+)");
    System.arraycopy(more, 0, arguments, 3, more.length);
    return escapement.run(arguments);
  }

  private static void assertDecided(Result submitted, int exit, String decision) {
    assertThat(submitted.exit()).as(submitted.toString()).isEqualTo(exit);
    assertThat(submitted.out()).contains("sent 1 records").containsPattern(decision + "\\s+1");
  }

  private static long count(String ledger, String rows) throws SQLException {
    try (Connection connection = DriverManager.getConnection(ledger, "postgres", "");
        Statement statement = connection.createStatement();
        ResultSet count = statement.executeQuery("select count(*) from " + rows)) {
      count.next();
      return count.getLong(1);
    }
  }

  private static String jdbcUrl(PartProcess up) throws Exception {
    return find(up, "PostgreSQL\\s+(\\S+)");
  }

  private static String find(PartProcess up, String pattern) throws Exception {
    Matcher found =
        Pattern.compile(pattern).matcher(up.said().substring(up.said().indexOf(" is up")));
    assertThat(found.find()).as(up.said()).isTrue();
    return found.group(1);
  }
}
