package io.escapement.submit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.client.Receipt;
import io.escapement.submit.RequestFile.Line;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Prints the result of each command in a file, in the order of the lines. Not thread-safe. */
public final class CommandLines {

  private static final String PREFIX = "escapement.";
  private static final int MAX_UNPRINTED = 10_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  private record Unprinted(String label, CompletableFuture<Receipt> receipt) {}

  private final Consumer<String> output;
  private final Queue<Unprinted> unprinted = new ArrayDeque<>();
  private int count;
  private int succeeded;

  public CommandLines(Consumer<String> output) {
    this.output = output;
  }

  /** Takes the answer to a line if that is a command; otherwise returns false. */
  public boolean offer(Line line, CompletableFuture<Receipt> receipt) {
    JsonNode event = parseIfCommand(line);
    String type = event.path("type").asText();
    if (!type.startsWith(PREFIX)) {
      return false;
    }
    String request = event.path("data").path("event_id").asText();
    String label = "line %d: %s %s".formatted(line.number(), type, request).strip();
    count++;
    unprinted.add(new Unprinted(label, receipt));
    if (unprinted.size() > MAX_UNPRINTED) {
      print(unprinted.remove());
    }
    return true;
  }

  private static JsonNode parseIfCommand(Line line) {
    try {
      return new String(line.value(), ISO_8859_1).contains(PREFIX)
          ? JSON.readTree(line.value())
          : JSON.missingNode();
    } catch (IOException e) {
      // Only with --raw. It is counted as an invalid request.
      return JSON.missingNode();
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
