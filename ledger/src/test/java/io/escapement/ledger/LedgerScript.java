package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A sequence of commands, each a random number, run against the ledger and against the model, which
 * must agree on every answer and, after every command, on every row.
 *
 * <p>What a number means depends on it and on what the model holds, so that any subsequence is a
 * script too: that is how a failing one is shrunk.
 */
final class LedgerScript {

  /** What a script may use beside the basic commands. */
  enum Feature {
    RESERVATIONS,
    LIMITS,
    KEYS,
    SCHEDULES,
    APPLICATIONS,
    RETRIES,
    RETENTION,
    TRANSACTIONS,
    MARKS,
    SHARES
  }

  private static final int COMMANDS_PER_AUDIT = 20;
  private static final int PERCENT_FOR_FEATURES = 55;

  private final LedgerDuo duo;
  private final WorkCommands work;
  private final ClaimCommands claims;
  private final OperatorCommands operators;
  private final BudgetCommands budgets;
  private final ApplicationCommands applications;
  private final List<FeatureCommands> features;

  LedgerScript(LedgerRows rows, Set<Feature> used, ModelCoverage coverage) {
    duo = new LedgerDuo(rows, coverage);
    work = new WorkCommands(duo);
    claims = new ClaimCommands(duo, work);
    operators = new OperatorCommands(duo);
    budgets = new BudgetCommands(duo);
    applications = new ApplicationCommands(duo, work, operators);
    features = used.stream().sorted().map(this::commands).toList();
  }

  private FeatureCommands commands(Feature feature) {
    return switch (feature) {
      case RESERVATIONS -> budgets;
      case LIMITS -> new LimitCommands(duo, work);
      case KEYS -> new KeyCommands(duo, work, applications);
      case SCHEDULES -> new ScheduleCommands(duo, applications, operators);
      case APPLICATIONS -> new OwnerCommands(duo, work, claims, applications);
      case MARKS -> new MarkCommands(duo, work, claims);
      case SHARES -> random -> claims.share(budgets, random);
      case RETRIES -> new RetryCommands(duo, work, applications);
      case RETENTION -> new RetentionCommands(duo, work, operators);
      case TRANSACTIONS -> new TransactionCommands(duo, work, operators, this::apply);
    };
  }

  static List<Long> random(long seed, int length) {
    return new SplittableRandom(seed).longs(length).boxed().toList();
  }

  /** What a ledger needs before the first script. */
  static void define(LedgerRows rows) {
    LedgerDuo.CHANNELS.forEach(c -> rows.operator.defineChannel(c, "model"));
  }

  /** The commands so far, in words. */
  List<String> log() {
    return duo.log();
  }

  void run(List<Long> commands) {
    duo.rows.empty();
    LedgerDuo.KINDS.forEach(
        kind -> {
          duo.rows.define(kind);
          duo.model.kinds.put(kind.name(), kind);
        });
    LedgerDuo.CHANNELS.forEach(c -> duo.model.channels.put(c.name(), c));
    duo.model.channels.put(
        "local", new ChannelDefinition("local", Contract.TRANSACTIONAL, null, null, null));
    budgets.setLimits(new ModelBudgets.Size(20, 250));
    for (String tenant : LedgerDuo.TENANTS) {
      for (String channel : duo.model.channels.keySet()) {
        Preference on = new Preference(tenant, "u", channel, "to:" + channel, true, null);
        duo.rows.switchOn(on);
        duo.model.setPreference(on);
      }
    }
    features.forEach(FeatureCommands::begin);
    duo.compareRows();
    for (int i = 0; i < commands.size(); i++) {
      apply(new SplittableRandom(commands.get(i)));
      duo.compareRows();
      if (i % COMMANDS_PER_AUDIT == 0) {
        assertThat(duo.rows.operator.audit()).isEmpty();
      }
    }
    assertThat(duo.rows.operator.audit()).isEmpty();
  }

  private void apply(SplittableRandom random) {
    if (!features.isEmpty() && random.nextInt(100) < PERCENT_FOR_FEATURES) {
      LedgerDuo.pick(random, features).apply(random);
      return;
    }
    int choice = random.nextInt(120);
    boolean runs = duo.model.tasks().stream().anyMatch(t -> t.state == TaskState.CLAIMED);
    if (choice >= 37 && choice < 59 && !runs && random.nextInt(8) > 0) {
      claims.claim(null, random);
    } else if (choice < 16) {
      work.admit(random);
    } else if (choice < 26) {
      work.claim(random);
    } else if (choice < 37) {
      claims.claim(null, random);
    } else if (choice < 59) {
      work.observe(random);
    } else if (choice < 70) {
      work.pass(random);
    } else if (choice < 74) {
      work.reclaim(random);
    } else if (choice < 77) {
      work.renew(random);
    } else if (choice < 81) {
      operators.cancel(random);
    } else if (choice < 91) {
      operate(random);
    } else if (choice < 95) {
      operators.preference(random);
    } else if (choice < 100) {
      administer(random);
    } else {
      applications.apply(random);
    }
  }

  private void operate(SplittableRandom random) {
    switch (random.nextInt(10)) {
      case 0, 1 -> operators.quarantine(random);
      case 2, 3, 4 -> operators.redrive(random);
      case 5 -> operators.reschedule(random);
      case 6, 7 -> operators.resolve(random);
      case 8 -> operators.resolveAll(random);
      default -> operators.redriveAll(random);
    }
  }

  private void administer(SplittableRandom random) {
    switch (random.nextInt(10)) {
      case 0, 1 -> budgets.limits(random);
      case 2, 3, 4 -> operators.pause(random);
      case 5 -> operators.retire(random);
      case 6, 7 -> work.horizon(random);
      case 8 -> operators.applyDeltas();
      default -> operators.redefine(random);
    }
  }
}
