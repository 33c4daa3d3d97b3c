package io.escapement.console.view;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/**
 * A bar chart for {@code chart.jte}. Its SVG is as wide as it has bars, and 100 high.
 *
 * @param style a class of the style sheet
 * @param headline the figure above it
 * @param url the list of the tasks that it counts
 * @param axis the labels of the vertical axis, from the top
 */
public record Chart(
    String title,
    String style,
    String headline,
    String note,
    String url,
    List<String> axis,
    List<Bar> bars) {

  /**
   * One bar.
   *
   * @param inner the height of a second, darker bar in it
   * @param text its value in words
   */
  public record Bar(Instant at, double height, double inner, String text) {}

  private static final long MINUTE = 60_000;

  /** Tops of the axis of times between 20 seconds and a day; their halves are round too. */
  private static final long[] ROUND_MINUTES = {1, 2, 4, 10, 20, 60, 120, 240, 720, 1_440};

  static Chart ofCounts(
      String title,
      String style,
      String headline,
      String note,
      String url,
      List<Activity.Step> steps,
      ToLongFunction<Activity.Step> value) {
    long top = roundTop(steps.stream().mapToLong(value).max().orElse(0));
    List<Bar> bars = new ArrayList<>();
    for (Activity.Step step : steps) {
      long count = value.applyAsLong(step);
      bars.add(new Bar(step.at(), height(count, top), 0, count < 0 ? "" : Display.number(count)));
    }
    return new Chart(title, style, headline, note, url, axis(top, Chart::shortNumber), bars);
  }

  static Chart ofLateness(String headline, String note, String url, List<Activity.Step> steps) {
    long top = roundTime(steps.stream().mapToLong(Activity.Step::maxLateMillis).max().orElse(0));
    List<Bar> bars = new ArrayList<>();
    for (Activity.Step step : steps) {
      String text =
          "mean %s, maximum %s"
              .formatted(
                  Display.millis(step.meanLateMillis()), Display.millis(step.maxLateMillis()));
      bars.add(
          new Bar(
              step.at(),
              height(step.maxLateMillis(), top),
              height(step.meanLateMillis(), top),
              step.claims() == 0 ? "" : text));
    }
    return new Chart("Lateness", "late", headline, note, url, axis(top, Chart::shortTime), bars);
  }

  /** A positive value gets a minimum height, so that it stays visible. */
  private static double height(long value, long top) {
    return value <= 0 ? 0 : Math.max(1.5, Math.round(1000.0 * value / top) / 10.0);
  }

  private static List<String> axis(long top, LongFunction<String> words) {
    return List.of(words.apply(top), words.apply(top / 2), "0");
  }

  private static long roundTop(long most) {
    for (long power = 1; ; power *= 10) {
      for (int factor : new int[] {2, 4, 6, 10}) {
        if (factor * power >= most) {
          return factor * power;
        }
      }
    }
  }

  private static long roundTime(long millis) {
    if (millis <= 40_000) {
      return roundTop(Math.max(10, millis));
    }
    for (long minutes : ROUND_MINUTES) {
      if (minutes * MINUTE >= millis) {
        return minutes * MINUTE;
      }
    }
    long day = 1_440 * MINUTE;
    return roundTop(Math.ceilDiv(millis, day)) * day;
  }

  private static String shortNumber(long number) {
    if (number >= 1_000_000) {
      return number / 1_000_000 + "M";
    }
    return number >= 1_000 ? number / 1_000 + "k" : Long.toString(number);
  }

  private static String shortTime(long millis) {
    long[] sizes = {1_440 * MINUTE, 60 * MINUTE, MINUTE, 1_000, 1};
    String[] units = {"d", "h", "min", "s", "ms"};
    int unit = 0;
    while (millis % sizes[unit] != 0) {
      unit++;
    }
    return String.format(Locale.ROOT, "%d %s", millis / sizes[unit], units[unit]);
  }
}
