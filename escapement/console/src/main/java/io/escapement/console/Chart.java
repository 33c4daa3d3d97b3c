package io.escapement.console;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.function.ToDoubleFunction;

/**
 * A line over the last hour, for {@code chart.jte}.
 *
 * @param window what time it covers
 * @param latest its last value
 * @param top its greatest value
 * @param points of an SVG line in a box of 300 by 60
 */
public record Chart(String title, String window, String latest, String top, String points) {

  private static final double WIDTH = 300;
  private static final double HEIGHT = 60;
  private static final double HOUR = Duration.ofHours(1).toMillis();

  public static List<Chart> all(List<Rows.Sample> hour) {
    return List.of(
        of("Attempts per minute", hour, Rows.Sample::perMinute, Display::number),
        of("Lateness (p99)", hour, Rows.Sample::lateMillis, Display::millis),
        of("Due tasks", hour, Rows.Sample::due, Display::number));
  }

  private static Chart of(
      String title,
      List<Rows.Sample> hour,
      ToDoubleFunction<Rows.Sample> value,
      LongFunction<String> words) {
    double top = Math.max(1, hour.stream().mapToDouble(value).max().orElse(0));
    Rows.Sample last = hour.getLast();
    StringBuilder points = new StringBuilder();
    for (Rows.Sample one : hour) {
      double before = Duration.between(one.at(), last.at()).toMillis();
      points.append(
          String.format(
              Locale.ROOT,
              "%.1f,%.1f ",
              WIDTH * (1 - before / HOUR),
              HEIGHT * (1 - value.applyAsDouble(one) / top)));
    }
    Duration covered = Duration.between(hour.getFirst().at(), last.at());
    return new Chart(
        title,
        covered.toMinutes() < 59 ? "since the console started" : "last hour",
        words.apply(Math.round(value.applyAsDouble(last))),
        words.apply(Math.round(top)),
        points.toString().strip());
  }
}
