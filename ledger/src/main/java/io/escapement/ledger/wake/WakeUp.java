package io.escapement.ledger.wake;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Says that the ledger has something new. {@code R__wake_ups.sql} has the format. */
public sealed interface WakeUp {
  /**
   * A transaction has enqueued requests.
   *
   * @param queues those in which some are due; empty if the requests are many
   */
  record Requests(long transaction, List<String> queues) implements WakeUp {}

  /**
   * Tasks of a queue have a new due time.
   *
   * @param named empty if they are many
   */
  record Tasks(String queue, List<Named> named) implements WakeUp {}

  /** A task of {@link Tasks}. */
  record Named(long task, int slot, Instant dueAt, boolean isDue) {}

  /** Tasks have ended; see {@link TaskEnds}. */
  record Ends(List<String> tokens) implements WakeUp {}

  /** The listener has connected, so earlier wake-ups may have been missed. */
  record Listening() implements WakeUp {
    static final String LINE = "listening";
  }

  /** A line of a later version, or of somebody else. */
  record Unknown() implements WakeUp {}

  static WakeUp parse(String line) {
    List<String> words = List.of(line.split(" ", -1));
    try {
      return switch (words.getFirst()) {
        case "requests" ->
            new Requests(Long.parseLong(words.get(1)), words.subList(2, words.size()));
        case "tasks" -> new Tasks(words.get(1), named(words.subList(2, words.size())));
        case "ends" -> new Ends(words.subList(1, words.size()));
        case Listening.LINE -> new Listening();
        default -> new Unknown();
      };
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      return new Unknown();
    }
  }

  private static List<Named> named(List<String> entries) {
    List<Named> tasks = new ArrayList<>(entries.size());
    for (String entry : entries) {
      String[] fields = entry.split(":", -1);
      tasks.add(
          new Named(
              Long.parseLong(fields[0]),
              Integer.parseInt(fields[1]),
              Instant.EPOCH.plus(Long.parseLong(fields[2]), ChronoUnit.MICROS),
              fields[3].equals("0")));
    }
    return tasks;
  }
}
