package io.escapement.bench;

import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A running {@link LatencySide}. It reads these commands, one on each line, and takes both ends of
 * each time from its own monotonic clock:
 *
 * <ul>
 *   <li>{@code run JOB 0} schedules a job in a transaction. It measures from just before the commit
 *       to the handler's first line.
 *   <li>{@code run JOB MILLIS} schedules a job that takes so long, and waits for its result. It
 *       measures from the handler's last line to the end of that wait.
 *   <li>{@code report} prints {@code measured:} and the new times, in microseconds.
 *   <li>{@code threads} prints {@code measured:} and the number of its threads (only Java).
 * </ul>
 *
 * @param send writes a line
 * @param awaitLine returns the next line with a prefix
 */
record LatencyProgram(Consumer<String> send, UnaryOperator<String> awaitLine) {

  private static final String ANSWER = "measured:";

  void run(int job, int millis) {
    send.accept("run " + job + " " + millis);
  }

  /** The times since the last call. Waits until the program has read all earlier commands. */
  List<Long> takeMicros() {
    return ask("report");
  }

  long threads() {
    return ask("threads").getFirst();
  }

  private List<Long> ask(String question) {
    send.accept(question);
    return Arrays.stream(awaitLine.apply(ANSWER).split(" ", -1))
        .skip(1)
        .map(Long::valueOf)
        .toList();
  }
}
