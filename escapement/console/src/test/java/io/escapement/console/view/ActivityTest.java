package io.escapement.console.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ActivityTest {

  private static final Instant NOW = Instant.parse("2030-01-02T10:20:30Z");

  private static final List<Rows.Minute> MINUTES =
      List.of(
          new Rows.Minute(Instant.parse("2030-01-02T10:15:00Z"), 900, 1, 7L, 3, 100, 200),
          new Rows.Minute(Instant.parse("2030-01-02T10:20:00Z"), 600, 0, 4L, 1, 500, 90_000));

  @Test
  void aDayAddsUpItsQuarterHours() {
    Activity day = Activity.of(Activity.Range.DAY, null, MINUTES, NOW);
    assertThat(day.steps().getLast())
        .isEqualTo(new Activity.Step(MINUTES.getFirst().at(), 1_500, 1, 7, 4, 200, 90_000));
    assertThat(day.ticks())
        .startsWith(Instant.parse("2030-01-01T10:30:00Z"))
        .endsWith(Instant.parse("2030-01-02T10:30:00Z"));
    assertThat(day.charts(0).stream().map(chart -> String.join("|", chart.axis())))
        .containsExactly("2k|1k|0", "2|1|0", "10|5|0", "2 min|1 min|0");
  }

  @Test
  void aMinuteWithoutASampleIsAGapAndNotZero() {
    List<Chart.Bar> backlog =
        Activity.of(Activity.Range.HOUR, null, MINUTES, NOW).charts(0).get(2).bars();
    assertThat(backlog.subList(54, 60).stream().map(Chart.Bar::text))
        .containsExactly("7", "", "", "", "", "4");
    assertThat(backlog.getLast().height()).isEqualTo(40);
  }
}
