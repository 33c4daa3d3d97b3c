package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;

import java.util.List;
import java.util.SplittableRandom;

/** Lets the requests of a {@link LedgerDuo} grow old, forgets them, and sends them again. */
final class RetentionCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final WorkCommands work;
  private final OperatorCommands operators;

  RetentionCommands(LedgerDuo duo, WorkCommands work, OperatorCommands operators) {
    this.duo = duo;
    this.work = work;
    this.operators = operators;
  }

  @Override
  public void apply(SplittableRandom random) {
    if (random.nextInt(3) == 0) {
      duo.pass(LedgerModel.WINDOW_TICKS + pick(random, List.of(-1, 0, 5, 6)));
      return;
    }
    List<ModelTask> ended = duo.some(random, 2, ModelTask::ended);
    operators.retire(random);
    duo.compareRows();
    if (!ended.isEmpty()) {
      work.admit(ended.stream().map(t -> t.intent.asked).toList());
    }
  }
}
