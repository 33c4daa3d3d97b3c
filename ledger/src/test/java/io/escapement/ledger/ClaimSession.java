package io.escapement.ledger;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A caller of {@code internal_claim} that passes its cursor on, and the tasks for it. */
final class ClaimSession {

  private static final WorkFilter WORK =
      new WorkFilter(Set.of("work", "report"), Set.of("local", "smtp"));

  private final DispatchLedger ledger;
  private final OwnerSession sql;
  private String cursor;
  private int claims;

  /** The tenants whose tasks each claim reports as ended. */
  List<String> ended = List.of();

  /** The answer to the last claim. */
  NextClaim.Result last;

  ClaimSession(DispatchLedger ledger, OwnerSession sql) {
    this.ledger = ledger;
    this.sql = sql;
  }

  static ClaimRoom room(int tasks) {
    return new ClaimRoom(tasks, tasks, Map.of(), Map.of(), Set.of("smtp"));
  }

  /** Claims with a search. */
  List<ClaimedTask> search(int tasks) {
    return claim(room(tasks), true, List.of(), Map.of());
  }

  /** Claims from the lanes that the cursor knows. */
  List<ClaimedTask> next(int tasks) {
    return claim(room(tasks), false, List.of(), Map.of());
  }

  List<ClaimedTask> hinted(int tasks, List<Long> hinted) {
    return claim(room(tasks), false, hinted, Map.of());
  }

  /** Searches until the search is complete and no lane is ready. */
  List<ClaimedTask> drain(int atOnce) {
    List<ClaimedTask> all = new ArrayList<>();
    do {
      all.addAll(search(atOnce));
    } while (last.progress().searchAgain() != null
        || last.backlog().stream().anyMatch(lane -> lane.limit() == null));
    return all;
  }

  List<ClaimedTask> claim(
      ClaimRoom room, boolean search, List<Long> hinted, Map<String, Instant> tenants) {
    NextClaim next = new NextClaim("default", WORK, room, cursor, search, hinted, tenants, ended);
    last = ledger.claims().claimNext("w/" + ++claims, "w", next);
    cursor = last.progress().cursor();
    return last.answers().stream()
        .filter(ClaimAnswer.Claimed.class::isInstance)
        .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
        .toList();
  }

  /** Sets attributes of the cursor; the arguments are those of {@code jsonb_build_object}. */
  void change(String attributes) {
    cursor =
        sql.run(
                "select jsonb_populate_record($c$%s$c$::claim_cursor, jsonb_build_object(%s))"
                    .formatted(cursor, attributes))
            .getFirst();
  }

  /** As beside an old snapshot, no search begins with the oldest task for ten minutes. */
  void postponeRewinds() {
    change("'rewind_at', now() + '1 hour', 'walk_at', now() + '1 hour'");
  }

  /** Adds tasks that are due in the order of their ids; {@code tenant} is SQL with the number n. */
  List<Long> add(int count, String tenant, String kind) {
    return sql
        .run(
            """
            with intent as (
              insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count, value,
                issued_at, last_issued_at)
              select id, '/test', id, %s, '%s', 0, id, 1, '', now(), now()
              from (select n, nextval('task_id') as id from generate_series(1, %d) n) n
              returning *)
            insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, tries_left)
            select id, id, tenant, kind, channels[1], queue, slot, 0, 'SCHEDULED',
                   timestamptz '2020-01-01Z' + id * interval '1 ms', 5
            from intent join escapement.kind k on k.name = kind order by id returning id"""
                .formatted(tenant, kind, count))
        .stream()
        .map(Long::valueOf)
        .toList();
  }
}
