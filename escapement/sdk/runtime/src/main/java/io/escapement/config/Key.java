package io.escapement.config;

import static io.escapement.config.ValueType.brokers;
import static io.escapement.config.ValueType.choice;
import static io.escapement.config.ValueType.directUrl;
import static io.escapement.config.ValueType.ledgerUrl;
import static io.escapement.config.ValueType.limits;
import static io.escapement.config.ValueType.names;
import static io.escapement.config.ValueType.number;
import static io.escapement.config.ValueType.optionalBoolean;
import static io.escapement.config.ValueType.optionalText;
import static io.escapement.config.ValueType.replicas;
import static io.escapement.config.ValueType.text;
import static io.escapement.config.ValueType.time;

import io.escapement.ledger.admission.AdmissionBatch;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * All settings. The loader, {@code --help} and docs/reference/configuration.md use this table.
 *
 * <p>{@code LEDGER_URL} is {@code ledger.url} in a file, {@code ESCAPEMENT_LEDGER_URL} in the
 * environment and {@code --ledger-url} as a flag.
 *
 * <p>This enum and {@link Group} grow with new settings: a switch over them needs a default.
 */
public enum Key {
  LEDGER_URL(
      ledgerUrl(),
      "jdbc:postgresql://127.0.0.1:15432/escapement",
      "JDBC URL of the ledger's database. The default is the database that `up` runs. It may begin"
          + " with `jdbc:aws-wrapper:postgresql:` if the jar of the AWS Advanced JDBC Wrapper is on the"
          + " class path; the relay and `migrate` then connect without the wrapper."),
  LEDGER_DIRECT_URL(
      directUrl(),
      "",
      "JDBC URL of the same database without a connection pooler, for the relay, `migrate` and wake-ups. Set"
          + " it if ledger.url is a pooler such as PgBouncer. Empty: ledger.url."),
  LEDGER_USER(
      text("USER"),
      "postgres",
      "Database user. It must be a member of the role of each part that runs as this user;"
          + " `migrate` needs the owner of the schema."),
  LEDGER_PASSWORD(
      optionalText("PASSWORD"),
      "",
      "Password of the database user; empty if the server needs none. Prefer the environment"
          + " variable: other users of the machine can see the flag in the list of processes."),
  LEDGER_POOL(
      number(1, 200),
      "20",
      "Maximum number of database connections of one part. For a dispatcher, it must be at least"
          + " dispatcher.threads plus the number of queues plus 2. With declared kinds, the default"
          + " is raised to that."
          + " The sum for all parts must be below the server's"
          + " max_connections."),
  LEDGER_CONNECT_TIMEOUT(
      time("250ms", "5m"), "10s", "How long to wait for a database connection before failing."),

  KAFKA_ENABLED(
      optionalBoolean(),
      "",
      "Whether Escapement uses Kafka. `false`: it needs only PostgreSQL, and sends no events."
          + " `migrate` and `setup` store the value in the ledger. Empty: as the ledger says; a new"
          + " ledger uses Kafka."),
  KAFKA_BOOTSTRAP_SERVERS(
      brokers(),
      "127.0.0.1:19092",
      "Kafka brokers for the first connection. The default is the broker that `up` runs."),
  KAFKA_TIMEOUT(
      time("1s", "5m"), "10s", "How long to wait for a Kafka broker at start before failing."),

  TOPICS_PREFIX(
      text(
          "NAME",
          "[a-zA-Z0-9][a-zA-Z0-9._-]{0,99}",
          "write letters, digits, '.', '_' and '-', at most 100 of them"),
      "escapement",
      "Prefix of all topic names. Set the same value for all parts."),
  TOPICS_PARTITIONS(
      number(1, 256),
      "4",
      "Number of partitions of the topics that `migrate` creates; existing topics are not changed."
          + " It limits how many ingest processes, and how many dispatchers of a queue, can share"
          + " the work."),
  TOPICS_REPLICATION(
      replicas(),
      "-1",
      "Number of replicas of the topics that Escapement creates. -1 means the broker's"
          + " `default.replication.factor`. Use 3 in production: with 1, requests and receipts are"
          + " lost if their broker loses its disk."),

  INGEST_BATCH(
      number(1, AdmissionBatch.MAX_SUBMISSIONS),
      "500",
      "Maximum number of records that are decided in one transaction. Larger batches cost less per"
          + " record, but lock the budgets longer."),
  INGEST_COMMANDS(
      choice("true|false", "true", "false"),
      "true",
      "Whether this process also executes operator commands from the topic `<prefix>.commands`."
          + " Its database user must then be a member of `escapement_operator`. Everyone who can"
          + " write to this topic is an operator: restrict it with Kafka ACLs."),
  INGEST_HOLD_TOPICS(
      names("[a-zA-Z0-9._-]{0,249}", "write names of topics, separated by commas, or nothing"),
      "",
      "Requests topics (full names) whose records wait in Kafka while a budget is full, instead of"
          + " being refused. On the shared topic, a record is still refused if only its tenant's"
          + " budget is full. The topics of delayed records always wait for the ledger's budget; name"
          + " them to wait for tenants' budgets too. Set the same value for all ingest processes."),

  RELAY_SLOT(
      text(
          "NAME",
          "[a-z0-9_]{1,63}",
          "write lower-case letters, digits and '_', at most 63 of them"),
      "escapement_outbox",
      "PostgreSQL replication slot. Relays with the same slot elect a leader; the others stand by."),
  RELAY_POLL_INTERVAL(
      time("1ms", "10s"),
      "20ms",
      "How often an idle relay reads the PostgreSQL log. Without TLS, new data wakes the relay, so"
          + " this hardly affects latency. With TLS, receipts and dispatch hints are delayed by up"
          + " to this time. Smaller values use more CPU."),

  DISPATCHER_QUEUES(
      names(
          "[a-z0-9][a-z0-9_-]{0,99}",
          "write names of lower-case letters, digits, '_' and '-', separated by commas"),
      "default",
      "Queues that the dispatcher serves. It should have a handler for every kind in these queues:"
          + " tasks without a handler wait for a dispatcher that has one."),
  DISPATCHER_THREADS(
      number(1, 199),
      "16",
      "Number of handlers that run at the same time. Each may use a database connection, see"
          + " ledger.pool."),
  DISPATCHER_CONCURRENCY(
      number(1, 100_000),
      "2000",
      "Maximum number of tasks in flight: claimed and not yet completed. Larger values allow larger"
          + " batches, which cost less per task, but more tasks wait for the end of their lease if"
          + " the process is killed. Tasks of slow handlers are claimed only when threads become"
          + " free, whatever this value is. A smaller dispatcher.known-limit lowers the default,"
          + " to no less than 512."),
  DISPATCHER_KNOWN_LIMIT(
      number(1, 10_000_000),
      "50000",
      "Maximum number of tasks with a timer in memory. Further tasks stay in the ledger and are"
          + " loaded when there is room."),
  DISPATCHER_HORIZON(
      time("100ms", "1h"),
      "60s",
      "How long before its due time a task gets a timer in memory. At least twice"
          + " dispatcher.sweep."),
  DISPATCHER_SWEEP(
      time("50ms", "30m"),
      "5s",
      "How often the dispatcher searches the ledger for overdue tasks and expired leases. This"
          + " finds tasks whose dispatch hint was lost or whose dispatcher was killed."),
  DISPATCHER_CLAIM_BATCH(number(1, 5_000), "500", "Maximum number of tasks in one claim."),
  DISPATCHER_COMPLETION_BATCH(
      number(1, 5_000), "500", "Maximum number of tasks that are completed in one transaction."),
  DISPATCHER_KIND_LIMITS(
      limits(),
      "",
      "Limits per kind for this process: how many tasks run at the same time and, after `@`, how"
          + " many start per second. Example: `report.render=2,mail.send=8@50`. Tasks above a limit"
          + " wait in the ledger. They lose no attempt and do not delay other kinds."),
  DISPATCHER_CHANNEL_LIMITS(
      limits(),
      "",
      "The same limits per channel. A task starts only if its kind and its channel are both below"
          + " their limits."),
  DISPATCHER_CHANNELS(
      optionalText("DIRECTORY"),
      "",
      "Directory with the HTTP channels that this process calls: one file `NAME.properties` for"
          + " each, see docs/reference/channels.md. Empty: no HTTP channels."),
  DISPATCHER_OUTAGE_CALLS(
      number(0, 10_000),
      "20",
      "Number of recent calls that a channel's circuit breaker checks. It opens if half of them"
          + " failed or were refused. Tasks then wait; only trial calls use up attempts. 0: off."),
  DISPATCHER_OUTAGE_PAUSE(
      time("1ms", "1h"),
      "5s",
      "How long the circuit breaker stays open before a few trial calls. While these fail,"
          + " the time doubles, up to 32 times this value."),
  DISPATCHER_DISCOVERY(
      choice("wheel|poll", "wheel", "poll"),
      "wheel",
      "How the dispatcher finds due tasks. `wheel` uses timers and dispatch hints. `poll` queries"
          + " the ledger every dispatcher.poll-interval, so tasks start later. It is meant for"
          + " comparisons, and for a ledger without a relay."),
  DISPATCHER_POLL_INTERVAL(
      time("1ms", "1m"), "1s", "Time between two queries if dispatcher.discovery is poll."),
  DISPATCHER_DRAIN_LIMIT(
      time("0s", "1h"),
      "20s",
      "How long the dispatcher waits for running handlers when it stops. Handlers that take longer"
          + " are interrupted, and their tasks are retried later."),

  VIEWS_STANDBYS(
      number(0, 5),
      "0",
      "Number of standby replicas of the state of `views`. A standby takes over without"
          + " restoring the state from Kafka."),

  CONSOLE_LISTEN(
      text("HOST:PORT", ".+:\\d{1,5}", "write host:port, for example 127.0.0.1:9480"),
      "127.0.0.1:9480",
      "Listen address of the console. If the default port is in use, a free one is chosen. If"
          + " other hosts can reach it, also set `console.passwords` or `console.proxy`."),
  CONSOLE_OPERATOR_USER(
      optionalText("USER"),
      "",
      "Database user for changes made in the console; a member of `escapement_operator`."
          + " Empty: the console is read-only, except that of `up`."),
  CONSOLE_OPERATOR_PASSWORD(optionalText("PASSWORD"), "", "Password of console.operator-user."),
  CONSOLE_PASSWORDS(
      optionalText("FILE"),
      "",
      "File with one line `name:hash` per user of the console, as `htpasswd -B` writes it (bcrypt)."
          + " Plain `name:password` lines work too, with a warning. Browsers send passwords"
          + " unencrypted, so put a TLS proxy in front of the console."),
  CONSOLE_PROXY(
      optionalText("ADDRESS"),
      "",
      "Address of an authenticating proxy that sets the header `X-Forwarded-User`. The"
          + " console then rejects requests from other addresses."),
  CONSOLE_NAMES(
      names("[a-zA-Z0-9.-]{0,253}", "write names of hosts, separated by commas, or nothing"),
      "",
      "Host names that the console accepts, besides `localhost` and IP addresses."),

  HTTP_LISTEN(
      text(
          "HOST:PORT",
          "|.+:\\d{1,5}",
          "write host:port, for example 0.0.0.0:9464 for all networks, or nothing"),
      "127.0.0.1:9464",
      "Listen address for `/metrics`, `/health`, `/health/live` and `/health/ready`. If the"
          + " default port is in use, a free one is chosen. Empty: disabled."),

  LOG_FORMAT(
      choice("FORMAT", "text", "json"),
      "text",
      "Format of the log on standard error: `text`, or `json` with one object per line. Lines"
          + " about an attempt have its source, id, task and trace_id."),

  DATA_DIR(
      text("DIRECTORY"),
      "data",
      "Directory for the database and the broker that `up` runs, relative to the working directory."
          + " Only one process can use it at a time."),
  UP_POSTGRES_PORT(
      number(0, 65_535),
      "15432",
      "Loopback port of the database that `up` runs. 0 selects a free port."),
  UP_KAFKA_PORT(
      number(0, 65_535),
      "19092",
      "Loopback port of the broker that `up` runs. 0 selects a free port."),

  HEALTH_FILE(
      optionalText("FILE"),
      "",
      "Deprecated: use http.listen. A file that the process writes every 5 seconds, for"
          + " `bin/healthcheck FILE`: `running` or `stopping`, and the time in seconds since 1970."
          + " It is removed after a stop. Each process needs its own. Empty: none."),

  START_WAIT(
      choice("true|false", "true", "false"),
      "false",
      "Whether `server` and the parts wait at start for an unreachable"
          + " PostgreSQL or Kafka. A waiting part is live but not ready, and `/health` shows the"
          + " cause. A dispatcher runs tasks without Kafka meanwhile, and is ready. `false`: it exits with 1. Other errors, such as a wrong password, always stop"
          + " it.");

  /** Settings that a command uses together. A regex selects them by the first word of the name. */
  public enum Group {
    LEDGER("The ledger", "ledger"),
    KAFKA("Kafka", "kafka"),
    TOPICS("Topics", "topics"),
    INGEST("Ingest", "ingest"),
    RELAY("Relay", "relay"),
    DISPATCHER("Dispatcher", "dispatcher"),
    VIEWS("Views", "views"),
    CONSOLE("The console", "console"),
    MONITORING("Metrics, health and logs", "http|log|health"),
    UP("The servers that `up` runs", "data|up"),
    START("Starting a part", "start");

    private final String title;
    private final String words;

    Group(String title, String words) {
      this.title = title;
      this.words = words;
    }

    /** Heading in the documentation. */
    public String title() {
      return title;
    }
  }

  private final Group group;
  private final String key;

  // Records with pure functions.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ValueType type;

  private final String defaultValue;
  private final String description;

  Key(ValueType type, String defaultValue, String description) {
    this.key = name().toLowerCase(Locale.ROOT).replaceFirst("_", ".").replace('_', '-');
    String word = key.substring(0, key.indexOf('.'));
    this.group =
        Arrays.stream(Group.values()).filter(g -> word.matches(g.words)).findFirst().orElseThrow();
    this.type = type;
    this.defaultValue = defaultValue;
    this.description = description;
  }

  public Group group() {
    return group;
  }

  /** The name in a file. */
  public String key() {
    return key;
  }

  public String flag() {
    return "--" + key.replace('.', '-');
  }

  /** The name of the environment variable. */
  public String variable() {
    return ConfigLoader.VARIABLE_PREFIX + variableName(key);
  }

  public String defaultValue() {
    return defaultValue;
  }

  /** In Markdown. */
  public String description() {
    return description;
  }

  /** Stands for the value in help texts. */
  public String placeholder() {
    return type.placeholder();
  }

  public boolean isSecret() {
    return this == LEDGER_PASSWORD || this == CONSOLE_OPERATOR_PASSWORD;
  }

  ValueType type() {
    return type;
  }

  static Optional<Key> named(String key) {
    return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
  }

  static List<String> keys() {
    return Arrays.stream(values()).map(Key::key).toList();
  }

  /** Without the prefix of the environment variables. */
  public static String variableName(String key) {
    return key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
  }
}
