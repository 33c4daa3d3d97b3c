package io.escapement.relay;

import io.escapement.ledger.Figure;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerException;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes figures of the whole ledger as metrics. Only the leading relay reads them, every 15
 * seconds, so that a scrape never asks the database and they exist once.
 */
final class LedgerFigures implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LedgerFigures.class);
  private static final long INTERVAL_SECONDS = 15;

  private final Ledger ledger;
  private final BooleanSupplier leads;
  private final Map<String, MultiGauge> gauges = new HashMap<>();
  private final CountDownLatch closing = new CountDownLatch(1);
  private boolean missing;

  LedgerFigures(Ledger ledger, BooleanSupplier leads) {
    this.ledger = ledger;
    this.leads = leads;
    Thread.ofPlatform().daemon().name("escapement-figures").start(this::run);
  }

  private void run() {
    try {
      do {
        publish(leads.getAsBoolean() ? read() : List.of());
      } while (!closing.await(leads.getAsBoolean() ? INTERVAL_SECONDS : 1, TimeUnit.SECONDS));
    } catch (InterruptedException e) {
      LOG.debug("interrupted", e);
    }
    publish(List.of());
  }

  private List<Figure> read() {
    try {
      List<Figure> figures = ledger.figures();
      missing = false;
      return figures;
    } catch (LedgerException e) {
      if (!missing) {
        LOG.warn("metrics of the whole ledger are missing until it answers: {}", e.getMessage());
      }
      missing = true;
      return List.of();
    }
  }

  private void publish(List<Figure> figures) {
    for (Figure one : figures) {
      gauges.computeIfAbsent(
          one.metric(),
          name ->
              MultiGauge.builder("escapement." + name)
                  .description(one.help())
                  .register(ledger.meterRegistry()));
    }
    gauges.forEach(
        (metric, gauge) ->
            gauge.register(
                figures.stream()
                    .filter(one -> one.metric().equals(metric))
                    .map(LedgerFigures::row)
                    .toList(),
                true));
  }

  private static MultiGauge.Row<?> row(Figure one) {
    return MultiGauge.Row.of(Tags.of(one.labels().toArray(String[]::new)), one.value());
  }

  @Override
  public void close() {
    closing.countDown();
  }
}
