package io.escapement.ledger.search;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds tasks. */
public final class TaskSearch {

  /** The maximum number of tasks on a page. */
  public static final int MAX_PAGE = 1_000;

  /** The columns of a {@link TaskSummary}, from {@code task_summaries s}. */
  public static final String COLUMNS =
      """
      s.task, s.namespace, s.event_id, s.tenant, s.kind, s.channel, s.queue, s.key, s.status,
        s.attempt, s.at, s.accepted_at, s.cancel_requested, s.outcome, s.detail, s.copy_id,
      s.has_followers, s.topic, s.target_key, s.subject""";

  private record Found(List<Long> tasks, @Nullable String next) {}

  private static final String SUMMARIES =
      """
      select %s
      from unnest(?) with ordinality u(task, ord) cross join lateral (
        select * from escapement.task_summaries where task = u.task offset 0) s
      order by u.ord"""
          .formatted(COLUMNS);

  private final Sql sql;

  public TaskSearch(Sql sql) {
    this.sql = sql;
  }

  /**
   * Reads one page.
   *
   * @param after {@link TaskPage#next} of the page before; null for the first
   */
  public TaskPage page(TaskFilter filter, @Nullable String after, int limit) {
    return sql.snapshot(
        "find_tasks",
        connection -> {
          Found found = find(connection, filter, after, limit);
          return new TaskPage(
              Sql.list(connection, TaskSummary.class, SUMMARIES, Sql.array("int8", found.tasks())),
              found.next());
        });
  }

  /** Reads pages until it has {@code limit} tasks, the end, or {@code maxPages} pages. */
  public TaskPage pages(TaskFilter filter, @Nullable String after, int limit, int maxPages) {
    List<TaskSummary> tasks = new ArrayList<>();
    String next = after;
    for (int read = 0; read < maxPages && tasks.size() < limit; read++) {
      TaskPage page = page(filter, next, Math.min(MAX_PAGE, limit - tasks.size()));
      tasks.addAll(page.tasks());
      next = page.next();
      if (next == null) {
        break;
      }
    }
    return new TaskPage(tasks, next);
  }

  /** The tasks with these numbers, in their order. Unknown ones are left out. */
  public List<TaskSummary> numbered(List<Long> tasks) {
    return sql.list(TaskSummary.class, SUMMARIES, Sql.array("int8", tasks));
  }

  /** The tasks of a request; none if it is unknown or not decided yet. */
  public List<TaskSummary> ofRequest(String source, String id) {
    return numbered(
        sql.list(
            Long.class,
            "select distinct task from escapement.history(?, ?) where task is not null order by 1",
            source,
            id));
  }

  /** The numbers of those tasks whose retry the ledger has refused as unsafe. */
  public Set<Long> withRefusedRetry(List<TaskSummary> tasks) {
    return Set.copyOf(
        sql.list(
            Long.class,
            """
            select split_part(target, '/', 1)::bigint from escapement.actions
            where target = any(?) and result = 'NOT_COPIED'""",
            Sql.array(
                "text", tasks.stream().map(task -> task.task() + "/" + task.attempt()).toList())));
  }

  private static Found find(
      Connection connection, TaskFilter filter, @Nullable String after, int limit)
      throws SQLException {
    return Sql.list(
            connection,
            Found.class,
            """
            select tasks, next_page from escapement.find_tasks(p_state => ?, p_kind => ?,
              p_tenant => ?, p_source => ?, p_id_prefix => ?, p_key => ?, p_channel => ?,
              p_failure => ?, p_after => ?, p_limit => ?, p_topic => ?,
              p_target_keys => ?, p_subject => ?)""",
            filter.state().word(),
            filter.kind(),
            filter.tenant(),
            filter.source(),
            filter.idPrefix(),
            filter.key(),
            filter.channel(),
            filter.failure(),
            after,
            limit,
            filter.topic(),
            filter.targetKeys(),
            filter.subject())
        .get(0);
  }
}
