package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class FiguresTest {

  @Test
  void ratiosHaveAMedianAndQuartiles() {
    Figures figures = new Figures("test");
    for (double rate : new double[] {80, 10, 50, 20, 70, 30, 60, 40}) {
      figures.addRatio(Map.of("new", rate, "old", 10.0), "new", "old");
    }
    figures.addQuartiles("new", "ratio_to_old", "ratio");
    assertThat(String.join("\n", figures.json()))
        .containsSubsequence(
            "\"ratio_to_old\",\"value\":4.5,",
            "\"ratio_to_old_p25\",\"value\":2.5,",
            "\"ratio_to_old_p75\",\"value\":6.5,");
  }

  @Test
  void longNamesOfCasesAreNotCut() {
    Figures figures = new Figures("test");
    for (int repeat = 0; repeat < 9; repeat++) {
      figures.add("separate to alternative", "cpu_per_task_at_full_load", 0.1234, "ratio");
    }
    assertThat(figures.table().lines().get(1)).contains("separate to alternative");
  }
}
