package io.escapement.dispatcher;

import io.escapement.dispatcher.execution.QueueDriver;
import io.escapement.ledger.DueTasks;
import java.util.List;
import java.util.Set;

/**
 * Passes tasks that ingest has admitted in this process to the drivers of their queues.
 *
 * @param kinds those with a handler
 * @param channels the external channels of this process, which take tasks of any kind
 */
record LocalHints(
    List<QueueDriver> drivers, Set<String> kinds, Set<String> channels, Set<String> kafkaKinds)
    implements DueTasks {

  @Override
  public boolean wants(String kind) {
    return kinds.contains(kind) || kafkaKinds.contains(kind) || !channels.isEmpty();
  }

  @Override
  public void admitted(List<DueTask> tasks) {
    for (QueueDriver driver : drivers) {
      List<DueTask> own =
          tasks.stream()
              .filter(task -> task.queue().equals(driver.queue()))
              .filter(
                  task ->
                      kinds.contains(task.kind())
                          || kafkaKinds.contains(task.kind())
                          || channels.contains(task.channel()))
              .toList();
      if (!own.isEmpty()) {
        driver.mailbox().admitted(own);
      }
    }
  }
}
