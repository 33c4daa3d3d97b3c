package io.escapement.demo;

import io.escapement.assembly.Assembly;
import io.escapement.demo.handlers.BookingHandler;
import io.escapement.demo.handlers.InvoiceHandler;
import io.escapement.demo.handlers.ReminderHandler;
import io.escapement.demo.sample.SampleChannel;
import io.escapement.demo.sample.SampleTraffic;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.operations.OperatorLedger;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** Creates what the demo needs in the database: kinds, a handler's table and budgets. */
final class DemoSetup {

  /** The demo has its own queue, so that the default queue is left to the user's dispatcher. */
  static final String QUEUE = "demo";

  private static final String REASON = "demo";

  private static final long LEDGER_TASKS = 5_000;
  private static final long LEDGER_BYTES = 64L << 20;
  private static final long TENANT_TASKS = 2_000;
  private static final long SMALL_TENANT_TASKS = 40;
  private static final long TENANT_BYTES = 16L << 20;

  private DemoSetup() {}

  static void defineKinds(EmbeddedStack stack, OperatorLedger operator) {
    stack.execute(script("demo.sql"));
    // Short, so that the demo's intended failures are retried before it ends.
    operator.run(
        "select escapement.define_kind(?, ?, p_backoff_base => '200 ms', p_backoff_cap => '2 s',"
            + " p_reason => ?)",
        ReminderHandler.KIND,
        QUEUE,
        REASON);
    for (String kind : List.of(BookingHandler.KIND, InvoiceHandler.KIND)) {
      operator.run("select escapement.define_kind(?, ?, p_reason => ?)", kind, QUEUE, REASON);
    }
    DemoProvider.define(operator, REASON);
  }

  /**
   * Defines the kinds and schedules of the sample or, if it is not wanted, cleans up after an
   * earlier one.
   */
  static void prepareSample(EmbeddedStack stack, OperatorLedger operator, boolean wanted) {
    if (wanted) {
      if (!List.of(BookingHandler.KIND, InvoiceHandler.KIND, ReminderHandler.KIND).stream()
          .allMatch(kind -> hasKind(operator, kind))) {
        defineKinds(stack, operator);
      }
      stack.execute(script("sample-begin.sql"));
    } else if (hasSample(operator)) {
      stack.execute(script("sample-end.sql"));
    }
  }

  /** Whether the sample has ever run on this ledger. */
  static boolean hasSample(Ledger ledger) {
    return hasKind(ledger, SampleChannel.KIND);
  }

  static SampleTraffic startSample(EmbeddedStack stack, Assembly assembly) {
    String tidy = script("sample-tidy.sql");
    return new SampleTraffic(
        assembly,
        () -> stack.number("select nextval('demo.sample_block')"),
        () -> stack.execute(tidy));
  }

  /** In a directory of format 1 (release 0.1.0), the demo's kinds have the default queue. */
  static String queue(Ledger ledger) {
    return ledger.queues().contains(QUEUE) ? QUEUE : "default";
  }

  private static boolean hasKind(Ledger ledger, String name) {
    return ledger.kinds().stream().anyMatch(kind -> kind.name().equals(name));
  }

  /** One tenant gets too small a budget for its requests. */
  static void setBudgets(OperatorLedger operator) {
    operator.run("select escapement.set_limits(?, ?, ?)", LEDGER_TASKS, LEDGER_BYTES, REASON);
    for (String tenant : List.of("north", "south", "east")) {
      setBudget(operator, tenant, TENANT_TASKS);
    }
    setBudget(operator, "west", SMALL_TENANT_TASKS);
  }

  private static void setBudget(OperatorLedger operator, String tenant, long tasks) {
    operator.run(
        "select escapement.set_tenant(?, ?, ?, 1, ?)", tenant, tasks, TENANT_BYTES, REASON);
  }

  private static String script(String name) {
    try (InputStream file = DemoSetup.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(file, name).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(name, e);
    }
  }
}
