package io.escapement.demo.sample;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;

/** Pretends to work, and fails if the data's member {@code simulate} says so. */
public record SampleHandler(String kind) implements EffectHandler {

  static final String PAYMENT = "demo.payment.capture";
  static final String ACCOUNT = "demo.account.sync";
  static final String REPORT = "demo.report.render";

  /** Fails the first attempt. */
  static final String TIMEOUT = "timeout";

  /** Fails until the task is quarantined. It succeeds when it is retried from there. */
  static final String OUTAGE = "outage";

  /** As in sample-begin.sql. */
  private static final int MAX_ATTEMPTS = 3;

  private static final int MAX_PAGES = 5;
  private static final Duration PAGE_TIME = Duration.ofSeconds(1);
  private static final Duration SYNC_TIME = Duration.ofMillis(700);
  private static final ObjectMapper JSON = new ObjectMapper();

  public static List<SampleHandler> all() {
    return List.of(
        new SampleHandler(PAYMENT), new SampleHandler(ACCOUNT), new SampleHandler(REPORT));
  }

  /** Whether a log message is about a task of the sample's own kinds, which fail on purpose. */
  public static boolean isExpected(String message) {
    return message.matches(
        "(?s)(task \\d+ of )?kind (%s|%s|%s)[: ].*"
            .formatted(PAYMENT, ACCOUNT, SampleChannel.KIND));
  }

  @Override
  public HandlerResult handle(Task task) throws IOException, InterruptedException {
    JsonNode data = JSON.readTree(task.data());
    String fault = data.path("simulate").asText();
    switch (kind) {
      case PAYMENT -> capture(task, fault);
      case ACCOUNT -> sync(task, fault);
      default ->
          Thread.sleep(
              PAGE_TIME.multipliedBy(Math.clamp(data.path("pages").asInt(), 0, MAX_PAGES)));
    }
    return HandlerResult.done(task.data());
  }

  private static void capture(Task task, String fault) throws IOException {
    if (fault.equals(TIMEOUT) && task.attempt() == 1) {
      throw new IOException(
          "the payment gateway did not answer", new SocketTimeoutException("Read timed out"));
    }
    if (fault.equals(OUTAGE) && task.attempt() <= MAX_ATTEMPTS) {
      throw new IllegalStateException(
          "could not capture " + task.eventId(),
          new IOException(
              "the card issuer is unreachable", new ConnectException("Connection refused")));
    }
  }

  private static void sync(Task task, String fault) throws IOException, InterruptedException {
    Thread.sleep(SYNC_TIME);
    if (fault.equals(TIMEOUT) && task.attempt() == 1) {
      throw new IOException(
          "the CRM did not answer for " + task.subject(),
          new SocketTimeoutException("Read timed out"));
    }
  }
}
