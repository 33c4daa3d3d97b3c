package io.escapement.ledger;

import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.admission.Decision;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** The budgets of the {@link LedgerModel}, and the capacity that tenants have reserved. */
final class ModelBudgets {

  /** A number of tasks and of their bytes. */
  record Size(long tasks, long bytes) {
    static final Size ZERO = new Size(0, 0);

    static Size of(List<ModelTask> tasks) {
      return new Size(tasks.size(), tasks.stream().mapToLong(t -> t.intent.asked.bytes()).sum());
    }

    Size plus(Size other) {
      return new Size(tasks + other.tasks, bytes + other.bytes);
    }

    Size minus(Size other) {
      return new Size(tasks - other.tasks, bytes - other.bytes);
    }

    /** By how much it exceeds the other; never negative. */
    Size beyond(Size other) {
      return new Size(Math.max(0, tasks - other.tasks), Math.max(0, bytes - other.bytes));
    }

    boolean within(Size other) {
      return beyond(other).equals(ZERO);
    }

    @Override
    public String toString() {
      return tasks + " tasks " + bytes + " bytes";
    }
  }

  record Budget(Size limit, Size reserved, int weight) {}

  static final Budget DEFAULT = new Budget(new Size(10, 100), Size.ZERO, 1);

  private final LedgerModel model;
  private final Map<String, Budget> tenants = new TreeMap<>();
  private Size limit = Size.ZERO;

  ModelBudgets(LedgerModel model) {
    this.model = model;
  }

  boolean knows(String tenant) {
    return tenants.containsKey(tenant);
  }

  Budget of(String tenant) {
    return tenants.getOrDefault(tenant, DEFAULT);
  }

  /** Returns false, and changes nothing, if tenants have reserved more. */
  boolean setLimits(Size wanted) {
    if (!reserved().within(wanted)) {
      return false;
    }
    limit = wanted;
    return true;
  }

  /** Returns false, and changes nothing, if the reservation exceeds a limit. */
  boolean setTenant(String tenant, Budget wanted) {
    Size all = reserved().minus(of(tenant).reserved).plus(wanted.reserved);
    if (!wanted.reserved.within(wanted.limit) || !all.within(limit)) {
      return false;
    }
    tenants.put(tenant, wanted);
    return true;
  }

  /** Decides whether a tenant may use so much more. */
  Decision admit(String tenant, Size more) {
    Decision decision = more.within(Size.ZERO) ? Decision.ACCEPTED : decide(tenant, more);
    if (decision == Decision.ACCEPTED) {
      tenants.putIfAbsent(tenant, DEFAULT);
    }
    return decision;
  }

  boolean hasRoom(String tenant, Size more) {
    return decide(tenant, more) == Decision.ACCEPTED;
  }

  private Decision decide(String tenant, Size more) {
    Size free = limit.minus(sum(this::used));
    Size shared = free.beyond(sum(this::unused));
    Size unreserved = more.beyond(unused(tenant));
    if (!fits(more, free)) {
      // GLOBAL_FULL would hold a partition in front of a tenant that can use what is left.
      boolean leftForOthers =
          new Size(1, 1).within(free) && !sum(this::unused).equals(unused(tenant));
      return leftForOthers && !unreserved.equals(Size.ZERO)
          ? Decision.TENANT_FULL
          : Decision.GLOBAL_FULL;
    }
    if (!fits(more, of(tenant).limit.minus(used(tenant)))) {
      return Decision.TENANT_FULL;
    }
    if (!unreserved.within(shared)) {
      model.coverage.reach(Case.REFUSED_FOR_A_RESERVATION);
      return Decision.TENANT_FULL;
    }
    if (!more.within(shared)) {
      model.coverage.reach(Case.ADMITTED_BY_A_RESERVATION);
    }
    return Decision.ACCEPTED;
  }

  /** A replacement that adds only bytes needs no room for a task. */
  private static boolean fits(Size more, Size free) {
    return more.bytes <= free.bytes && (more.tasks == 0 || more.tasks <= free.tasks);
  }

  /** A task counts from its acceptance until it ends. */
  private Size used(String tenant) {
    return Size.of(
        model.tasks().stream()
            .filter(t -> !t.ended() && t.intent.asked.tenant().equals(tenant))
            .toList());
  }

  private Size unused(String tenant) {
    return of(tenant).reserved.beyond(used(tenant));
  }

  private Size reserved() {
    return sum(tenant -> of(tenant).reserved);
  }

  private Size sum(Function<String, Size> ofTenant) {
    return tenants.keySet().stream().map(ofTenant).reduce(Size.ZERO, Size::plus);
  }

  void addLines(List<String> lines) {
    lines.add(line("", sum(this::used), new Budget(limit, reserved(), 1)));
    tenants.forEach((tenant, budget) -> lines.add(line(tenant, used(tenant), budget)));
  }

  private static String line(String tenant, Size used, Budget budget) {
    return "budget '%s' %s of %s, reserved %s, weight %d"
        .formatted(tenant, used, budget.limit, budget.reserved, budget.weight);
  }
}
