package io.escapement.dispatcher.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EndedTasksTest {

  @Test
  void onlyTheLatestTasksAreKeptIfTheirHintsNeverCome() {
    EndedTasks ended = new EndedTasks();
    for (long task = 1; task <= 4_097; task++) {
      ended.add(task, 7);
    }

    assertThat(ended.consume(new Hint(1, "acme", 0, 7))).isFalse();
    assertThat(ended.consume(new Hint(2, "acme", 0, 7))).isTrue();
  }
}
