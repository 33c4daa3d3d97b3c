package io.escapement.bench;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.cli.base.Table;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Collects the results of all repeats and reports their medians. Not thread-safe. */
final class Figures {

  private record Metric(String caseName, String name, String unit) {}

  private static final MathContext FOUR_DIGITS = new MathContext(4);

  private final String bench;
  private final Map<Metric, List<Double>> samples = new LinkedHashMap<>();

  Figures(String bench) {
    this.bench = bench;
  }

  void add(String caseName, String metric, double value, String unit) {
    samples
        .computeIfAbsent(new Metric(caseName, metric, unit), key -> new ArrayList<>())
        .add(value);
  }

  void add(String caseName, ClaimLateness lateness) {
    add(caseName, "p50_ms", lateness.p50Millis(), "ms");
    add(caseName, "p99_ms", lateness.p99Millis(), "ms");
    add(caseName, "max_ms", lateness.maxMillis(), "ms");
  }

  /** Adds the value of one case divided by that of another. */
  <C> void addRatio(Map<C, Double> values, C one, C other) {
    add(String.valueOf(one), "ratio_to_" + other, ratio(values, one, other), "ratio");
  }

  static <C> double ratio(Map<C, Double> values, C one, C other) {
    return values.getOrDefault(one, 0.0) / values.getOrDefault(other, 0.0);
  }

  /** Adds the bounds of the middle half of a metric's values. */
  void addQuartiles(String caseName, String metric, String unit) {
    List<Double> values = samples.getOrDefault(new Metric(caseName, metric, unit), List.of());
    List<Double> sorted = values.stream().sorted().toList();
    int half = Math.ceilDiv(sorted.size(), 2);
    add(caseName, metric + "_p25", median(sorted.subList(0, half)), unit);
    add(caseName, metric + "_p75", median(sorted.reversed().subList(0, half)), unit);
  }

  /** The medians, and the values of all repeats. */
  Table table() {
    Table table = new Table("case", "metric", "median", "unit", "repeats").uncut();
    samples.forEach(
        (metric, values) ->
            table.row(
                metric.caseName(),
                metric.name(),
                rounded(median(values)).toPlainString(),
                metric.unit(),
                values.stream()
                    .sorted()
                    .map(value -> rounded(value).toPlainString())
                    .collect(Collectors.joining(" "))));
    return table;
  }

  /** The medians, one JSON object per line. */
  List<String> json() {
    return samples.entrySet().stream()
        .map(sample -> json(sample.getKey(), median(sample.getValue())))
        .toList();
  }

  private String json(Metric metric, double value) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("bench", bench)
        .put("case", metric.caseName())
        .put("metric", metric.name())
        .put("value", rounded(value))
        .put("unit", metric.unit())
        .toString();
  }

  private static BigDecimal rounded(double value) {
    BigDecimal exact = BigDecimal.valueOf(value);
    return Math.abs(value) >= 1_000
        ? exact.setScale(0, RoundingMode.HALF_UP)
        : new BigDecimal(exact.round(FOUR_DIGITS).toPlainString());
  }

  private static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }
}
