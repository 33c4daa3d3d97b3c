package io.escapement.ledger.application;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The calls of an application. Each is one statement, in the transaction of its connection. */
public final class ApplicationCalls {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationCalls.class);

  private static final String STORED =
      "select state, due_at, tenant, kind, subject, data, attempts, failure from ";

  private static final String AFTER_KIND =
      "?, ?, ?::text, ?::timestamptz, ?::interval, ?::timestamptz, ?::interval, ?::text, ?::text";
  private static final String REQUEST = "?, ?, ?, " + AFTER_KIND;

  private ApplicationCalls() {}

  /** Enqueues a request unless its identity is known, and answers with what is stored. */
  public static StoredRequest schedule(Connection connection, NewRequest request)
      throws SQLException {
    return store(connection, "schedule_task(" + REQUEST + ")", request);
  }

  /**
   * Enqueues a request in place of the one that its id stands for.
   *
   * @param running the ids of requests that must not be cancelled
   * @param others the id's requests under other names of its kind, which the statement cancels too
   */
  public static StoredRequest replace(
      Connection connection, NewRequest request, List<String> running, List<RequestKey> others)
      throws SQLException {
    String call = "internal_replace_task(" + REQUEST + ", ?)";
    if (others.isEmpty()) {
      return store(connection, call, request, Sql.array("text", running));
    }
    return store(
        connection,
        call
            + " where (select count(escapement.cancel_task(?, o.id, o.kind))"
            + " from unnest(?::text[], ?::text[]) o(id, kind)) > 0",
        request,
        Sql.array("text", running),
        request.key().source(),
        Sql.array("text", others.stream().map(RequestKey::eventId).toList()),
        Sql.array("text", others.stream().map(RequestKey::kind).toList()));
  }

  /** Like {@link #schedule} or {@link #replace}, if the request's kind is a Kafka channel. */
  public static StoredRequest publish(Connection connection, NewRequest request, boolean replaces)
      throws SQLException {
    String record = "?, ?, escapement.internal_require_kafka_channel(?), " + AFTER_KIND;
    return store(
        connection,
        replaces ? "internal_replace_task(" + record + ", '{}')" : "schedule_task(" + record + ")",
        request);
  }

  private static StoredRequest store(
      Connection connection, String call, NewRequest request, Object... more) throws SQLException {
    @Nullable Object[] fields = {
      request.key().source(),
      request.key().eventId(),
      request.key().kind(),
      request.json(),
      request.tenant(),
      request.subject(),
      request.due().instant(),
      request.due().offset(),
      request.expires().instant(),
      request.expires().offset(),
      request.traceparent(),
      request.baggage()
    };
    Object[] arguments = Stream.concat(Arrays.stream(fields), Arrays.stream(more)).toArray();
    return Sql.list(connection, StoredRequest.class, STORED + "escapement." + call, arguments)
        .getFirst();
  }

  public static Optional<StoredRequest> find(Connection connection, RequestKey key)
      throws SQLException {
    return Sql.list(
            connection,
            StoredRequest.class,
            STORED + "escapement.find_task(?, ?, ?)",
            key.source(),
            key.eventId(),
            key.kind())
        .stream()
        .findFirst();
  }

  /**
   * Reads a task's result, and never waits.
   *
   * @param polling whether to ask for a wake-up at the task's end, and to fail if later calls in
   *     this transaction could not see that end
   */
  public static Optional<StoredResult> result(
      Connection connection, RequestKey key, boolean polling) throws SQLException {
    return Sql.list(
            connection,
            StoredResult.class,
            """
            select case when r.state <> 'UNKNOWN' then r.state
                        when exists (select from escapement.find_task(source, id, kind) f
                                     where f.state = 'UNKNOWN' and f.due_at is null) then 'PARKED'
                        else r.state end,
              r.result, r.failure
            from (values (?::text, ?::text, ?::text)) k (source, id, kind),
              escapement.%s(source, id, kind, ?::interval) r"""
                .formatted(polling ? "internal_poll_result" : "task_result"),
            key.source(),
            key.eventId(),
            key.kind(),
            // With autocommit, each call has a new snapshot at any isolation level.
            polling && !connection.getAutoCommit() ? Duration.ZERO : null)
        .stream()
        .findFirst();
  }

  /** Answers as {@code cancel_task} does. */
  public static String cancel(Connection connection, RequestKey key) throws SQLException {
    return Sql.list(
            connection,
            String.class,
            "select escapement.cancel_task(?, ?, ?)",
            key.source(),
            key.eventId(),
            key.kind())
        .getFirst();
  }

  /** Answers as {@code reschedule_task} does. */
  public static String reschedule(Connection connection, RequestKey key, LedgerTime due)
      throws SQLException {
    return Sql.list(
            connection,
            String.class,
            "select escapement.reschedule_task(?, ?, ?, ?::timestamptz, ?::interval)",
            key.source(),
            key.eventId(),
            key.kind(),
            due.instant(),
            due.offset())
        .getFirst();
  }

  /**
   * Creates or changes a kind with its limit and its schedule, and logs what the ledger did not
   * take over.
   */
  public static DeclareAnswer declare(
      Connection connection, KindDeclaration kind, ScheduleDeclaration schedule)
      throws SQLException {
    DeclareAnswer answer;
    try {
      answer = declareOnce(connection, kind, schedule);
    } catch (SQLException e) {
      requireLostRace(connection, e);
      answer = declareOnce(connection, kind, schedule);
    }
    log(kind, answer);
    return answer;
  }

  /** Rethrows the failure of a declaration, unless it lost a race and a retry can succeed. */
  static void requireLostRace(Connection connection, SQLException e) throws SQLException {
    // Above READ COMMITTED, the call does not see what another instance has just declared.
    boolean raced = "40001".equals(e.getSQLState()) || "23505".equals(e.getSQLState());
    if (!raced || !connection.getAutoCommit()) {
      throw e;
    }
  }

  private static void log(KindDeclaration kind, DeclareAnswer answer) {
    if (answer.result().equals("REFUSED")) {
      LOG.warn("kind {} is not declared by this process: {}", kind.name(), answer.note());
    } else if (answer.note() != null) {
      LOG.info("kind {} differs from its @TaskKind: {}", kind.name(), answer.note());
    } else if (!answer.result().equals("UNCHANGED")) {
      LOG.debug("kind {} is declared, in the queue {}", kind.name(), answer.queue());
    }
    if (answer.limit().equals("OVERRIDDEN")) {
      LOG.info(
          "kind {} differs from its @TaskKind: an operator has set its limit; to apply the code at"
              + " the next start, call escapement.clear_dispatch_limit()",
          kind.name());
    } else if (isChange(answer.limit())) {
      LOG.info("the limit of kind {} is {}", kind.name(), answer.limit().toLowerCase(Locale.ROOT));
    }
    if (answer.schedule().equals("REFUSED")) {
      LOG.info(
          "schedule {} differs from the code: define_schedule() has set it, or its kind is retired;"
              + " to apply the code at the next start, call escapement.delete_schedule()",
          kind.name());
    } else if (isChange(answer.schedule())) {
      LOG.info("schedule {} is {}", kind.name(), answer.schedule().toLowerCase(Locale.ROOT));
    }
  }

  /** CREATED does not count, or the first start would log lines for each kind. */
  private static boolean isChange(String result) {
    return !result.equals("UNCHANGED") && !result.equals("CREATED");
  }

  /** One statement, so that no task runs without the limit of its kind. */
  private static DeclareAnswer declareOnce(
      Connection connection, KindDeclaration kind, ScheduleDeclaration schedule)
      throws SQLException {
    return Sql.list(
            connection,
            DeclareAnswer.class,
            """
            select result, note, queue, queues,
              case when result = 'REFUSED' then 'UNCHANGED' else
                escapement.declare_dispatch_limit(source, name, ?::int, ?::int, ?::interval, ?::int)
              end,
              escapement.declare_schedule(source, name, ?, ?::text, ?::text, ?::interval, ?, ?)
            from (values (?::text, ?::text)) code (source, name),
              escapement.declare_kind(source, name, ?, ?, ?::int, ?::interval, ?::interval,
                ?::interval, ?::interval, ?, ?::text, ?::interval, ?)""",
            kind.limit().concurrency(),
            kind.limit().rate(),
            kind.limit().per(),
            kind.limit().burst(),
            schedule.tenant(),
            schedule.times().cron(),
            schedule.times().zone(),
            schedule.times().every(),
            schedule.overlap(),
            schedule.missed(),
            kind.source(),
            kind.name(),
            kind.queue(),
            kind.channel(),
            kind.maxAttempts(),
            kind.lease(),
            kind.timeout(),
            kind.backoff(),
            kind.maxBackoff(),
            kind.key().mode(),
            kind.key().group(),
            kind.key().maxWait(),
            kind.publishResult())
        .getFirst();
  }

  /** One line about a failed call, with the fix if the cause is the database's setup. */
  public static String explain(SQLException e) {
    String message = Objects.requireNonNullElse(e.getMessage(), e.toString());
    // The driver puts the severity first, in the server's language.
    String line = message.lines().findFirst().orElse("").replaceFirst("^\\p{Lu}+: +", "");
    return switch (Objects.requireNonNullElse(e.getSQLState(), "")) {
      case "3F000", "42883" ->
          "this database has no ledger of this version; connect to the ledger's database, or run:"
              + " escapement migrate, or escapement setup APPLICATION";
      case "42501" ->
          line + "; an administrator can set up the login: select escapement.setup_application(…)";
      case "26000", "42P05" ->
          line
              + "; behind PgBouncer, set its max_prepared_statements, or add prepareThreshold=0 to"
              + " the JDBC URL";
      default -> line;
    };
  }
}
