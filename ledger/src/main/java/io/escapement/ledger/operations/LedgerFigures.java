package io.escapement.ledger.operations;

import io.escapement.ledger.Figure;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.loop.Loop;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Publishes figures of the whole ledger as metrics. It reads them every 15 seconds, so that a
 * scrape never queries the database. Of the relays, only the leader does.
 */
public final class LedgerFigures implements Loop.Body {

  private static final Duration INTERVAL = Duration.ofSeconds(15);
  private static final Duration STANDBY_INTERVAL = Duration.ofSeconds(1);

  private final Ledger ledger;
  private final BooleanSupplier leads;
  private final Map<String, MultiGauge> gauges = new HashMap<>();

  public LedgerFigures(Ledger ledger, BooleanSupplier leads) {
    this.ledger = ledger;
    this.leads = leads;
  }

  @Override
  public Duration runOnce() {
    publish(leads.getAsBoolean() ? ledger.figures() : List.of());
    return leads.getAsBoolean() ? INTERVAL : STANDBY_INTERVAL;
  }

  /** Old figures would mislead. */
  @Override
  public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
    publish(List.of());
    return Optional.of(INTERVAL);
  }

  @Override
  public void finish() {
    publish(List.of());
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
}
