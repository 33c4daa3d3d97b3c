package io.escapement.tasks;

import io.escapement.api.BatchHandler;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.event.RecordJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.application.ScheduleDeclaration;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of one application on plain JDBC. It holds no connection. Create one and share it
 * between threads.
 *
 * {@snippet :
 * JdbcTasks tasks = JdbcTasks.builder("shop").build();
 * tasks.on(connection).schedule(new CloseBooking(17), id(17).in(ofMinutes(30)));
 * }
 */
public final class JdbcTasks {

  /**
   * The work of a handler. An exception fails the attempt.
   *
   * @param <T> a record, or a list of records
   */
  @FunctionalInterface
  public interface RecordWork<T> {
    /** Does the work. Writes on this connection commit if and only if the task is done. */
    void run(T task, Connection connection) throws Exception;
  }

  /**
   * Like {@link RecordWork}, for work that needs the attempt, such as its {@link
   * Task#occurrenceTime}.
   *
   * @param <T> a record
   */
  @FunctionalInterface
  public interface AttemptWork<T> {
    void run(T payload, Task task, Connection connection) throws Exception;
  }

  /**
   * Like {@link RecordWork}, for work that has a result.
   *
   * @param <T> a record
   */
  @FunctionalInterface
  public interface ResultWork<T> {
    /** Returns the task's {@linkplain DeclaredKind#result result}, or null for none. */
    @Nullable Object run(T task, Connection connection) throws Exception;
  }

  final String tenant;
  final TimeShift timeShift;
  final DroppedWorkWarning droppedWork = new DroppedWorkWarning();
  private final TenantResolver tenants;
  private final String source;
  private final String queue;
  private final PayloadCodec codec;
  private final Map<Class<?>, Recurrence> recurrences;
  private final Set<Class<?>> acrossTenants;
  private final Map<Class<?>, Type> payloadTypes;
  private final Map<Class<?>, DeclaredKind<?>> kinds = new ConcurrentHashMap<>();

  private JdbcTasks(Builder builder) {
    this.source = builder.source;
    this.queue = builder.queue;
    this.tenant = builder.tenant;
    this.tenants = builder.tenants;
    this.timeShift = builder.timeShift;
    this.codec = builder.codec == null ? defaultCodec() : builder.codec;
    this.recurrences = Map.copyOf(builder.recurrences);
    this.acrossTenants = Set.copyOf(builder.acrossTenants);
    this.payloadTypes = Map.copyOf(builder.payloadTypes);
  }

  /**
   * Begins with the defaults of an application. "Booking Service" has the source {@code
   * /booking-service} and the queue {@code booking-service}. Tasks are stored under the source, so
   * keep it when you rename the application.
   */
  public static Builder builder(String application) {
    return new Builder(application);
  }

  private static PayloadCodec defaultCodec() {
    try {
      Class.forName("tools.jackson.databind.ObjectMapper", false, JdbcTasks.class.getClassLoader());
      return new Jackson3Codec();
    } catch (ClassNotFoundException e) {
      return new Jackson2Codec();
    }
  }

  /** The CloudEvents {@code source} of the application's requests. */
  public String source() {
    return source;
  }

  /** The tenant of a task or schedule that names none. */
  String currentTenant() {
    String current = tenants.currentTenant();
    return current == null ? tenant : Arguments.text("tenant", current, Limits.TENANT_BYTES);
  }

  /** Calls that join the transaction of this connection. They never commit or close it. */
  public Tasks on(Connection connection) {
    return new ConnectionTasks(this, () -> connection, connection);
  }

  /** Calls that each borrow a connection. */
  public Tasks on(ConnectionLender lender) {
    return new ConnectionTasks(this, lender, null);
  }

  /** Publishes records in the transaction of this connection. The serializers are configured. */
  public <K, V> Publisher<K, V> publisher(
      Connection connection, Serializer<K> keys, Serializer<V> values) {
    return new ConnectionPublisher<>(this, connection, RecordJson.DEFAULT_CHANNEL, keys, values);
  }

  /** The application's schedules, in the transaction of this connection. */
  public Schedules schedules(Connection connection) {
    return new ConnectionSchedules(this, () -> connection);
  }

  /** The application's schedules, with calls that each borrow a connection. */
  public Schedules schedules(ConnectionLender lender) {
    return new ConnectionSchedules(this, lender);
  }

  /**
   * The kind of a record.
   *
   * @throws IllegalArgumentException if its {@link TaskKind} is missing or invalid
   */
  @SuppressWarnings("unchecked") // The kind for a class is made from that class.
  public <T extends Record> DeclaredKind<T> kind(Class<T> type) {
    return (DeclaredKind<T>)
        kinds.computeIfAbsent(
            type,
            absent ->
                new DeclaredKind<>(
                    type, payloadTypes.get(type), codec, source, queue, schedule(type)));
  }

  private @Nullable ScheduleDeclaration schedule(Class<?> type) {
    Recurrence recurrence = recurrences.get(type);
    return recurrence == null ? null : recurrence.declaration(tenant);
  }

  /** A handler that runs each task in a transaction of its own. */
  public <T extends Record> TransactionalHandler handler(Class<T> type, RecordWork<T> work) {
    return handler(type, 1, work);
  }

  /** A handler whose tasks {@linkplain TransactionalHandler#tasksPerTransaction share} commits. */
  public <T extends Record> TransactionalHandler handler(
      Class<T> type, int tasksPerTransaction, RecordWork<T> work) {
    return oneRecord(
        type,
        tasksPerTransaction,
        (payload, task, on) -> {
          work.run(payload, on);
          return null;
        });
  }

  /** A handler that sees the attempt, and runs each task in a transaction of its own. */
  public <T extends Record> TransactionalHandler attemptHandler(
      Class<T> type, AttemptWork<T> work) {
    return oneRecord(
        type,
        1,
        (payload, task, on) -> {
          work.run(payload, task, on);
          return null;
        });
  }

  /** A handler that returns a result, and runs each task in a transaction of its own. */
  public <T extends Record> TransactionalHandler resultHandler(Class<T> type, ResultWork<T> work) {
    return oneRecord(type, 1, (payload, task, on) -> work.run(payload, on));
  }

  private <T extends Record> TransactionalHandler oneRecord(
      Class<T> type, int tasksPerTransaction, RecordHandlers.Work<T> work) {
    return new RecordHandlers.OneRecord<>(
        handledKind(type), tasksPerTransaction, acrossTenants.contains(type), work);
  }

  private <T extends Record> DeclaredKind<T> handledKind(Class<T> type) {
    DeclaredKind<T> kind = kind(type);
    kind.payloads.handledHere();
    return kind;
  }

  /** A {@linkplain BatchHandler handler for lists} of at most {@code tasksPerTransaction} tasks. */
  public <T extends Record> BatchHandler batchHandler(
      Class<T> type, int tasksPerTransaction, RecordWork<List<T>> work) {
    return new RecordHandlers.ManyRecords<>(
        handledKind(type), tasksPerTransaction, acrossTenants.contains(type), work);
  }

  /** The settings of {@link JdbcTasks}. */
  public static final class Builder {

    private static final int QUEUE_LENGTH = 100;

    private final Map<Class<?>, Recurrence> recurrences = new HashMap<>();
    private final Set<Class<?>> acrossTenants = new HashSet<>();
    private final Map<Class<?>, Type> payloadTypes = new HashMap<>();
    private String source;
    private String queue;
    private String tenant = "default";
    private TenantResolver tenants = () -> null;
    private TimeShift timeShift = () -> Duration.ZERO;
    private @Nullable PayloadCodec codec;

    private Builder(String application) {
      // The same as in setup_application().
      String name =
          application
              .replaceAll("[^A-Za-z0-9_-]+", "-")
              .replaceAll("^[_-]+|-+$", "")
              .toLowerCase(Locale.ROOT);
      if (name.isEmpty() || name.length() > QUEUE_LENGTH) {
        throw new IllegalArgumentException(
            "the application's name needs a letter from a to z or a digit, and at most 100"
                + " characters");
      }
      queue = name;
      source = "/" + name;
    }

    /** Replaces the source. The login needs a grant for it. */
    public Builder source(String source) {
      this.source = Arguments.text("source", source, Limits.NAMESPACE_BYTES);
      return this;
    }

    /** The queue of kinds that name none. */
    public Builder queue(String queue) {
      this.queue = Arguments.queue(queue);
      return this;
    }

    /** The tenant of tasks that name none; {@code default} by default. */
    public Builder tenant(String tenant) {
      this.tenant = Arguments.text("tenant", tenant, Limits.TENANT_BYTES);
      return this;
    }

    /** Asked first for the tenant of tasks that name none. */
    public Builder tenantResolver(TenantResolver tenants) {
      this.tenants = tenants;
      return this;
    }

    /** Replaces the default: Jackson 3 if it is on the class path, otherwise Jackson 2. */
    public Builder codec(PayloadCodec codec) {
      this.codec = codec;
      return this;
    }

    /**
     * Gives a kind a schedule with the kind's name. It is {@linkplain DeclaredKind#declare
     * declared} with the kind, and stops when no running instance makes this call.
     *
     * @param type a record without components
     * @param recurrence without a key and an anchor; {@link Schedules#define} takes those
     */
    public Builder recurring(Class<? extends Record> type, Recurrence recurrence) {
      if (type.getRecordComponents().length > 0) {
        throw new IllegalArgumentException(
            ("%s has components, for which a schedule in code has no values; remove them, or use"
                    + " Schedules.define")
                .formatted(type.getName()));
      }
      if (recurrence.key != null || recurrence.times.anchor() != null) {
        throw new IllegalArgumentException(
            "the schedule of %s has a key or an anchor; remove it, or use Schedules.define"
                .formatted(type.getName()));
      }
      recurrences.put(type, recurrence);
      return this;
    }

    /**
     * Lets a kind's shared transactions and batches {@linkplain TransactionalHandler#acrossTenants
     * mix tenants}.
     */
    public Builder acrossTenants(Class<? extends Record> type) {
      acrossTenants.add(type);
      return this;
    }

    /**
     * Says as which type this application's handler reads a record. A generic record needs it: pass
     * {@code new TypeReference<Envelope<Card>>() {}.getType()}.
     *
     * @param type a record's class, or a record with type arguments
     */
    public Builder payloadType(Type type) {
      Type raw = type instanceof ParameterizedType generic ? generic.getRawType() : type;
      if (!(raw instanceof Class<?> record) || !record.isRecord()) {
        throw new IllegalArgumentException(
            type.getTypeName() + " is not a record; pass the type that has @TaskKind");
      }
      payloadTypes.put(record, type);
      return this;
    }

    /** For tests that let time pass. */
    public Builder timeShift(TimeShift timeShift) {
      this.timeShift = timeShift;
      return this;
    }

    public JdbcTasks build() {
      return new JdbcTasks(this);
    }
  }
}
