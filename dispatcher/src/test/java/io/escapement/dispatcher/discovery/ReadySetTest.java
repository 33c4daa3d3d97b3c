package io.escapement.dispatcher.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReadySetTest {

  private final Map<String, Integer> weights = new HashMap<>();
  private final ReadySet ready = new ReadySet(weights);

  @Test
  void tasksThatArePutBackKeepTheirTurn() {
    ReadySet waiting = new ReadySet(Map.of());
    waiting.add(1, "a", 0);
    waiting.putBack(3);
    waiting.putBack(2);
    assertThat(waiting.size()).isEqualTo(3);
    assertThat(waiting.poll()).isEqualTo(2);
    assertThat(waiting.poll()).isEqualTo(3);
    assertThat(waiting.poll()).isEqualTo(1);
  }

  @Test
  void aTenantsTasksComeInDueOrder() {
    ready.add(3, "a", 30);
    ready.add(1, "a", 10);
    ready.add(2, "a", 20);
    assertThat(drain(3)).containsExactly(1L, 2L, 3L);
    assertThat(ready.poll()).isNull();
  }

  @Test
  void aBacklogDelaysAnotherTenantByItsShareAndNotByItsLength() {
    for (long task = 0; task < 1_000; task++) {
      ready.add(task, "big", task);
    }
    ready.add(5_000, "small", 1_000_000);
    ready.add(5_001, "small", 1_000_000);
    assertThat(drain(4)).contains(5_000L, 5_001L);
  }

  @Test
  void aTenantWithThreeTimesTheWeightIsServedThreeTimesAsOften() {
    weights.put("heavy", 3);
    for (long task = 0; task < 400; task++) {
      ready.add(task, "heavy", task);
      ready.add(1_000 + task, "light", task);
    }
    assertThat(drain(400)).filteredOn(task -> task < 1_000).hasSize(300);
  }

  private List<Long> drain(int most) {
    List<Long> taken = new ArrayList<>();
    while (taken.size() < most) {
      Long task = ready.poll();
      if (task == null) {
        break;
      }
      taken.add(task);
    }
    return taken;
  }
}
