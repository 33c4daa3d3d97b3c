package io.escapement.ledger;

import io.escapement.ledger.ModelBudgets.Budget;
import io.escapement.ledger.ModelBudgets.Size;
import java.util.List;
import java.util.SplittableRandom;

/** How operators change the budgets of a {@link LedgerDuo}. Reservations are the optional part. */
final class BudgetCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final ModelBudgets budgets;

  BudgetCommands(LedgerDuo duo) {
    this.duo = duo;
    this.budgets = duo.model.budgets;
  }

  @Override
  public void begin() {
    reserve("a", new Size(8, 90));
  }

  @Override
  public void apply(SplittableRandom random) {
    if (random.nextInt(4) == 0) {
      limits(random);
      return;
    }
    reserve(
        LedgerDuo.pick(random, LedgerDuo.TENANTS),
        new Size(
            LedgerDuo.pick(random, List.of(0, 0, 1, 4, 8, 11)),
            LedgerDuo.pick(random, List.of(0, 0, 20, 60, 100, 110))));
  }

  private void reserve(String tenant, Size reserved) {
    duo.say("reserve %s for %s".formatted(reserved, tenant));
    Budget old = budgets.of(tenant);
    expect(
        budgets.setTenant(tenant, new Budget(old.limit(), reserved, old.weight())),
        "select set_tenant('%s', p_reserved_tasks => %d, p_reserved_bytes => %d)"
            .formatted(tenant, reserved.tasks(), reserved.bytes()));
  }

  void limits(SplittableRandom random) {
    Size limit =
        new Size(
            LedgerDuo.pick(random, List.of(5, 10, 20, 25)),
            LedgerDuo.pick(random, List.of(60, 100, 250, 300)));
    if (random.nextBoolean()) {
      setLimits(limit);
      return;
    }
    String tenant = LedgerDuo.pick(random, LedgerDuo.TENANTS);
    int weight = 1 + random.nextInt(9);
    duo.say("limit %s to %s, weight %d".formatted(tenant, limit, weight));
    expect(
        budgets.setTenant(tenant, new Budget(limit, budgets.of(tenant).reserved(), weight)),
        "select set_tenant('%s', %d, %d, %d)"
            .formatted(tenant, limit.tasks(), limit.bytes(), weight));
  }

  void weigh(String tenant, int weight) {
    duo.say("give %s the weight %d".formatted(tenant, weight));
    Budget old = budgets.of(tenant);
    expect(
        budgets.setTenant(tenant, new Budget(old.limit(), old.reserved(), weight)),
        "select set_tenant('%s', p_weight => %d)".formatted(tenant, weight));
  }

  void setLimits(Size limit) {
    duo.say("limit the ledger to " + limit);
    expect(
        budgets.setLimits(limit),
        "select set_limits(%d, %d)".formatted(limit.tasks(), limit.bytes()));
  }

  private void expect(boolean allowed, String call) {
    if (allowed) {
      duo.rows.application.run(call);
    } else {
      duo.refuses(call, "more than the limit");
    }
  }
}
