package io.escapement.console;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import org.jspecify.annotations.Nullable;

/** The operations that only the console has. Each returns the answer of its SQL function. */
final class ConsoleOperator extends OperatorLedger {

  ConsoleOperator(LedgerConfig config) {
    super(config);
  }

  String pauseSchedule(String source, String name, Attribution by) {
    return answer(by, "select escapement.pause_schedule(?, ?, ?)", source, name, by.reason());
  }

  String resumeSchedule(String source, String name, Attribution by) {
    return answer(by, "select escapement.resume_schedule(?, ?, ?)", source, name, by.reason());
  }

  String runSchedule(String source, String name, Attribution by) {
    return answer(by, "select escapement.run_schedule(?, ?, ?)", source, name, by.reason());
  }

  String deleteSchedule(String source, String name, Attribution by) {
    return answer(by, "select escapement.delete_schedule(?, ?, ?)", source, name, by.reason());
  }

  String retimeSchedule(
      String source,
      String name,
      @Nullable String cron,
      @Nullable String zone,
      @Nullable String every,
      Attribution by) {
    String query =
        """
        select escapement.retime_schedule(?, ?, p_cron => ?, p_zone => ?,
          p_every => ?::text::interval, p_reason => ?)""";
    return answer(by, query, source, name, cron, zone, every, by.reason());
  }

  String setLimit(
      String scope,
      String name,
      @Nullable Integer concurrency,
      @Nullable Integer rate,
      @Nullable String per,
      @Nullable Integer burst,
      Attribution by) {
    String query =
        """
        select escapement.set_dispatch_limit(?, ?, p_concurrency => ?, p_rate => ?,
          p_per => ?::text::interval, p_burst => ?, p_reason => ?)""";
    return answer(by, query, scope, name, concurrency, rate, per, burst, by.reason());
  }

  String clearLimit(String scope, String name, Attribution by) {
    return answer(by, "select escapement.clear_dispatch_limit(?, ?, ?)", scope, name, by.reason());
  }

  private String answer(Attribution by, String query, @Nullable Object... arguments) {
    return call(String.class, by, query, arguments).getFirst();
  }
}
