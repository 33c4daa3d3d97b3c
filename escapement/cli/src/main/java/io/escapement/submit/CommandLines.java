package io.escapement.submit;

import io.escapement.client.Receipt;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prints the result of each command in a file, in the order of the lines. Not thread-safe. */
public final class CommandLines {

  private static final String PREFIX = "escapement.";
  private static final int MAX_UNPRINTED = 10_000;
  private static final int MAX_LABEL_CHARS = 500;

  private record Unprinted(String label, CompletableFuture<Receipt> receipt) {}

  private final Consumer<String> output;
  private final Queue<Unprinted> unprinted = new ArrayDeque<>();
  private int count;
  private int succeeded;

  public CommandLines(Consumer<String> output) {
    this.output = output;
  }

  /** Names a line in the output if it is a command; otherwise returns null. */
  public static @Nullable String label(Line line) {
    String type = line.type();
    if (!type.startsWith(PREFIX)) {
      return null;
    }
    String label = "%s: %s %s".formatted(line.location(), type, line.target()).strip();
    return label.substring(0, Math.min(label.length(), MAX_LABEL_CHARS));
  }

  /** Takes the answer to the command with this {@link #label}. */
  public void add(String label, CompletableFuture<Receipt> receipt) {
    count++;
    unprinted.add(new Unprinted(label, receipt));
    if (unprinted.size() > MAX_UNPRINTED) {
      print(unprinted.remove());
    }
  }

  /** Waits for all answers and prints them. Each command gets one before its deadline. */
  public void finish() {
    while (!unprinted.isEmpty()) {
      print(unprinted.remove());
    }
    if (count > 0) {
      output.accept(succeeded + " of " + count + " commands succeeded");
    }
  }

  public int count() {
    return count;
  }

  /** How many had their full effect, now or earlier. */
  public int succeeded() {
    return succeeded;
  }

  private void print(Unprinted command) {
    Receipt receipt = command.receipt().join();
    if (receipt instanceof Receipt.Accepted || receipt instanceof Receipt.Replay) {
      succeeded++;
    }
    String result =
        switch (receipt) {
          case Receipt.Accepted accepted -> results(accepted.tasks());
          case Receipt.Replay replay -> results(replay.tasks()) + " (replay)";
          case Receipt.Invalid invalid -> invalid.reason();
          case Receipt.Conflict conflict -> conflict.reason();
          case Receipt.Refused refused -> "a budget is full";
          case Receipt.Unanswered unanswered -> unanswered.reason();
          case Receipt.Unsent unsent -> "not sent: " + unsent.reason();
        };
    output.accept("  " + command.label() + ": " + result);
  }

  private static String results(List<Receipt.Task> tasks) {
    return tasks.stream().map(Receipt.Task::state).distinct().collect(Collectors.joining(", "));
  }
}
