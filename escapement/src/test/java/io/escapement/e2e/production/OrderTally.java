package io.escapement.e2e.production;

import static java.util.stream.Collectors.groupingBy;

import io.escapement.e2e.production.Witness.Evidence;
import io.escapement.e2e.production.Witness.Published;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Compares the evidence with what is promised for each request.
 *
 * <p>A request counts if Kafka has acknowledged it, or if the application's row is in the database.
 * It has one receipt, one effect or delivery, and one outcome. Events are counted as the docs tell
 * consumers to: a record with a known {@code ce_id} is dropped.
 *
 * <p>After a {@link Setback}, a receipt or an outcome that the older state lacks comes once more.
 * An enqueued request that was lost with its transaction has no effect, but may have been published
 * and delivered before.
 *
 * <p>A request from before Kafka was added may lack its events. If it has a receipt, it has an
 * outcome too.
 */
final class OrderTally {

  private static final String ACCEPTED = "io.escapement.receipt.accepted";
  private static final String DONE = "io.escapement.task.done";
  private static final String CONTRADICTED = "io.escapement.task.contradicted";

  private final List<ShopOrder> orders;
  private final Predicate<ShopOrder> acknowledged;
  private final Predicate<ShopOrder> beforeKafka;
  private final Evidence evidence;
  private final @Nullable Setback setback;
  private final List<String> idViolations = new ArrayList<>();
  private final Map<String, Published> byId = new HashMap<>();
  private final Map<String, Integer> copies = new HashMap<>();
  private final Map<String, List<Published>> receipts;
  private final Map<String, List<Published>> outcomes;

  OrderTally(
      List<ShopOrder> orders,
      Predicate<ShopOrder> acknowledged,
      Predicate<ShopOrder> beforeKafka,
      Evidence evidence,
      @Nullable Setback setback) {
    this.orders = orders;
    this.acknowledged = acknowledged;
    this.beforeKafka = beforeKafka;
    this.evidence = evidence;
    this.setback = setback;
    receipts = deduplicate(evidence.receipts());
    outcomes = deduplicate(evidence.outcomes());
  }

  /** One line for each broken promise. Until the work is finished, it has what is missing. */
  List<String> violations() {
    List<String> found = new ArrayList<>(idViolations);
    for (ShopOrder order : orders) {
      int due = counts(order) ? 1 : 0;
      if (setback == null && isLost(order)) {
        found.add(order.id() + ": acknowledged, but lost");
      }
      expect(found, order, "effects", evidence.effects(order), order.mail() ? 0 : due);
      int deliveries = evidence.deliveries(order);
      boolean deliveredBeforeLoss = setback != null && order.mail() && deliveries == 1;
      if (!deliveredBeforeLoss) {
        expect(found, order, "deliveries", deliveries, order.mail() ? due : 0);
      }
      expectEvents(found, order, "receipts", receipts(order), ACCEPTED);
      expectEvents(found, order, "outcomes", outcomes(order), DONE);
    }
    return found;
  }

  /** Whether the request has a receipt, an effect or delivery, and an outcome. */
  boolean isFinished(ShopOrder order) {
    return !receipts(order).isEmpty()
        && evidence.effects(order) + evidence.deliveries(order) > 0
        && !outcomes(order).isEmpty();
  }

  int requests() {
    return sum(order -> counts(order) ? 1 : 0);
  }

  /** Enqueued requests whose acknowledged commit is gone. */
  int lost() {
    return sum(order -> isLost(order) ? 1 : 0);
  }

  /** Receipts and outcomes that came once more, with another id. */
  int redone() {
    return sum(
        order -> Math.max(0, receipts(order).size() - 1) + Math.max(0, outcomes(order).size() - 1));
  }

  /** Records with the id of an earlier one. */
  int copies() {
    return sum(order -> copies.getOrDefault(order.id(), 0));
  }

  /** A row for the requests through Kafka, and one for the enqueued ones. */
  String table() {
    String row = "%-8s %8s %8s %8s %10s %8s %6s %6s %6s%n";
    StringBuilder table =
        new StringBuilder(
            row.formatted(
                "",
                "requests",
                "receipts",
                "effects",
                "deliveries",
                "outcomes",
                "lost",
                "redone",
                "copies"));
    for (boolean enqueued : List.of(false, true)) {
      List<ShopOrder> some = orders.stream().filter(order -> order.enqueued() == enqueued).toList();
      OrderTally part = new OrderTally(some, acknowledged, beforeKafka, evidence, setback);
      table.append(
          row.formatted(
              enqueued ? "enqueue" : "Kafka",
              part.requests(),
              part.sum(order -> receipts(order).size()),
              part.sum(evidence::effects),
              part.sum(evidence::deliveries),
              part.sum(order -> outcomes(order).size()),
              part.lost(),
              part.redone(),
              part.copies()));
    }
    return table.toString();
  }

  private Map<String, List<Published>> deduplicate(List<Published> records) {
    List<Published> events = new ArrayList<>();
    for (Published record : records) {
      Published first = byId.putIfAbsent(record.id(), record);
      if (first == null) {
        events.add(record);
      } else if (!first.value().equals(record.value()) || !first.time().equals(record.time())) {
        idViolations.add(record.order() + ": its ce_id also names an event of " + first.order());
      } else {
        copies.merge(record.order(), 1, Integer::sum);
        if (!record.repeated()) {
          idViolations.add(record.order() + ": a copy without ce_repeated");
        }
      }
    }
    return events.stream().collect(groupingBy(Published::order));
  }

  private void expectEvents(
      List<String> found, ShopOrder order, String name, List<Published> events, String type) {
    for (Published event : events) {
      if (!event.type().equals(type)) {
        found.add(order.id() + ": " + event.value());
      }
    }
    if (events.isEmpty() && beforeKafka.test(order) && receipts(order).isEmpty()) {
      return;
    }
    int due = counts(order) ? 1 : 0;
    if (setback == null
        || (type.equals(DONE) ? setback.done() : setback.decided()).contains(order.id())) {
      expect(found, order, name, events.size(), due);
      return;
    }
    int before = (int) events.stream().filter(event -> event.time().isBefore(setback.at())).count();
    expect(found, order, name + " before the setback", before, Math.min(before, 1));
    expect(found, order, name + " after the setback", events.size() - before, due);
  }

  private static void expect(
      List<String> found, ShopOrder order, String name, int actual, int due) {
    if (actual != due) {
      found.add("%s: %d %s instead of %d".formatted(order.id(), actual, name, due));
    }
  }

  private boolean counts(ShopOrder order) {
    return order.enqueued() ? evidence.sales().contains(order.id()) : acknowledged.test(order);
  }

  private boolean isLost(ShopOrder order) {
    return acknowledged.test(order) && !counts(order);
  }

  private List<Published> receipts(ShopOrder order) {
    return receipts.getOrDefault(order.id(), List.of());
  }

  /**
   * An outage can outlast the lease of an accepted call. If its report then arrives before the
   * retry has ended, "contradicted" is sent, and "done" must still follow.
   */
  private List<Published> outcomes(ShopOrder order) {
    return outcomes.getOrDefault(order.id(), List.of()).stream()
        .filter(event -> !(order.mail() && event.type().equals(CONTRADICTED)))
        .toList();
  }

  private int sum(ToIntFunction<ShopOrder> count) {
    return orders.stream().mapToInt(count).sum();
  }
}
