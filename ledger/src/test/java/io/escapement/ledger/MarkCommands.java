package io.escapement.ledger;

import io.escapement.ledger.LedgerDuo.Held;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.Observation;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;

/** Handlers of a {@link LedgerDuo} mark their tasks, and mostly die before they finalize them. */
final class MarkCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final WorkCommands work;
  private final ClaimCommands claims;

  MarkCommands(LedgerDuo duo, WorkCommands work, ClaimCommands claims) {
    this.duo = duo;
    this.work = work;
    this.claims = claims;
  }

  @Override
  public void apply(SplittableRandom random) {
    List<ModelTask> marked = duo.model.tasks().stream().filter(ModelTask::marked).toList();
    if (!marked.isEmpty() && random.nextInt(8) == 0) {
      finalizeMarks(marked, random.nextBoolean());
      return;
    }
    work.claim(
        duo.some(random, 2, t -> t.waits() && t.channel.contract() == Contract.TRANSACTIONAL),
        random);
    duo.compareRows();
    List<Held> held =
        duo.held(random, duo.some(random, 1 + random.nextInt(2), t -> t.action.equals("RUN")));
    if (held.size() == 1 && random.nextBoolean()) {
      finish(held.getFirst());
      duo.compareRows();
      claims.fetch(held.getFirst().task().queue, random.nextInt(2), random);
    } else if (!held.isEmpty()) {
      mark(held);
    }
  }

  /** As a worker does. */
  private void finish(Held held) {
    duo.say("finish " + held);
    ModelTask t = held.task();
    String call =
        """
        select worker_finish(concat_ws(':', 'escapement', id, %d, coalesce(to_micros(claimed_at), 0)))
        from task where id = %d"""
            .formatted(Math.max(0, held.attempt()), duo.id(t));
    if (t.mayMark(held.attempt())) {
      duo.rows.application.run(call);
      t.mark();
      claims.finished.add(t);
    } else {
      duo.refuses(call, "");
    }
  }

  private void mark(List<Held> held) {
    duo.say("mark " + held);
    List<Observation> done =
        held.stream()
            .map(h -> Observation.completed(duo.id(h.task()), h.attempt(), new byte[0]))
            .toList();
    CompletionAnswer answer =
        OneTask.mark(duo.rows.dispatcher, null, () -> false, connection -> done);
    boolean allowed = held.stream().allMatch(h -> h.task().mayMark(h.attempt()));
    duo.agree(
        List.of("committed " + allowed),
        List.of("committed " + (answer instanceof CompletionAnswer.Committed)));
    if (allowed) {
      for (Held one : held) {
        one.task().mark();
        duo.model.coverage.reachIf(
            duo.model.keys.keyOf(one.task().intent.asked, null).isPresent(),
            Case.HEAD_OF_A_KEY_MARKED);
      }
    }
  }

  private void finalizeMarks(List<ModelTask> marked, boolean sweep) {
    duo.say(sweep ? "sweep marks" : "finalize " + marked);
    if (sweep) {
      duo.rows.ingest.sweepMarks(Instant.EPOCH);
    } else {
      duo.rows.dispatcher.attempts().finalizeMarks(marked.stream().map(duo::id).toList());
    }
    marked.forEach(t -> t.transition("COMPLETED", LedgerModel.NONE));
  }
}
