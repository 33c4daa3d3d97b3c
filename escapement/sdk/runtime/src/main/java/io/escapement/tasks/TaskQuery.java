package io.escapement.tasks;

import io.escapement.ledger.Limits;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which tasks {@link Tasks#list} returns: {@code
 * allKinds().subject("customer-17").state(SCHEDULED)}. A task must match all filters that are set.
 * Immutable.
 *
 * @param <T> the record of the listed kind, or {@link Record} for all kinds
 */
public final class TaskQuery<T extends Record> {

  private static final int DEFAULT_LIMIT = 100;
  private static final int MAX_LIMIT = 1_000;

  final boolean allKinds;
  final List<Class<? extends T>> records;
  final Set<TaskStatus.State> states;
  final @Nullable String tenant;
  final @Nullable String subject;
  final @Nullable String after;
  final int limit;

  private TaskQuery(
      boolean allKinds,
      List<Class<? extends T>> records,
      Set<TaskStatus.State> states,
      @Nullable String tenant,
      @Nullable String subject,
      @Nullable String after,
      int limit) {
    this.allKinds = allKinds;
    this.records = records;
    this.states = states;
    this.tenant = tenant;
    this.subject = subject;
    this.after = after;
    this.limit = limit;
  }

  private TaskQuery(boolean allKinds, List<Class<? extends T>> records) {
    this(allKinds, records, EnumSet.allOf(TaskStatus.State.class), null, null, null, DEFAULT_LIMIT);
  }

  /** The tasks of one kind. */
  public static <T extends Record> TaskQuery<T> kind(Class<T> kind) {
    return new TaskQuery<>(false, List.of(kind));
  }

  /** The tasks of all kinds that the application may read. See {@link #readAs} for payloads. */
  public static TaskQuery<Record> allKinds() {
    return new TaskQuery<>(true, List.of());
  }

  /**
   * Adds records with which {@link #allKinds} reads the tasks of their kinds. Spring adds the
   * records that the application handles or sends. It is no filter, and changes nothing in the
   * query of one {@link #kind}.
   */
  @SuppressWarnings("unchecked") // For all kinds, T is Record.
  public TaskQuery<T> readAs(Collection<? extends Class<? extends Record>> records) {
    if (!allKinds) {
      return this;
    }
    List<Class<? extends T>> all =
        Stream.concat(this.records.stream(), records.stream())
            .<Class<? extends T>>map(type -> (Class<? extends T>) type)
            .toList();
    return new TaskQuery<>(true, all, states, tenant, subject, after, limit);
  }

  /** Only tasks in one of these states. */
  public TaskQuery<T> state(TaskStatus.State state, TaskStatus.State... more) {
    return new TaskQuery<>(
        allKinds, records, EnumSet.of(state, more), tenant, subject, after, limit);
  }

  /** Only tasks of this tenant. Without it, a list has the tasks of all tenants. */
  public TaskQuery<T> tenant(String tenant) {
    String checked = Arguments.text("tenant", tenant, Limits.TENANT_BYTES);
    return new TaskQuery<>(allKinds, records, states, checked, subject, after, limit);
  }

  /** Only tasks with this {@linkplain TaskOptions#subject subject}, or with this text as key. */
  public TaskQuery<T> subject(String subject) {
    String checked = Arguments.text("subject", subject, Limits.SUBJECT_BYTES);
    return new TaskQuery<>(allKinds, records, states, tenant, checked, after, limit);
  }

  /** The maximum number of tasks on a page, from 1 to 1,000; 100 by default. */
  public TaskQuery<T> limit(int limit) {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new IllegalArgumentException(
          "the limit is %d; it must be from 1 to %d".formatted(limit, MAX_LIMIT));
    }
    return new TaskQuery<>(allKinds, records, states, tenant, subject, after, limit);
  }

  /**
   * The page after an earlier one with the same filters.
   *
   * @param cursor that page's {@link TaskList#next}; null for the first page
   */
  public TaskQuery<T> after(@Nullable String cursor) {
    String position = cursor == null ? null : TaskListing.position(cursor);
    return new TaskQuery<>(allKinds, records, states, tenant, subject, position, limit);
  }
}
