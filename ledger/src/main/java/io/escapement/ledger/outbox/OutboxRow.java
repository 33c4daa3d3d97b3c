package io.escapement.ledger.outbox;

import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.RecordEnvelope;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the events in an outbox row: one line per event, with fields separated by tabs. The first
 * field is the type of the event. As in PostgreSQL's COPY, {@code \\}, {@code \t}, {@code \n} and
 * {@code \r} are escapes and {@code \N} is null. The SQL functions {@code escapement.field} and
 * {@code escapement.transition} write this format.
 *
 * <p>Compared with JSON, it makes writing a third cheaper in the ledger's most frequent
 * transactions.
 */
public final class OutboxRow {

  private OutboxRow() {}

  /**
   * Parses the events of a row.
   *
   * @throws IllegalArgumentException if the text does not have this format
   */
  public static List<OutboxEvent> parse(String events) {
    List<OutboxEvent> parsed = new ArrayList<>();
    int start = 0;
    while (start < events.length()) {
      int end = events.indexOf('\n', start);
      if (end < 0) {
        end = events.length();
      }
      if (end > start) {
        parsed.add(parseLine(new Fields(events, start, end)));
      }
      start = end + 1;
    }
    return parsed;
  }

  static boolean hasOutcome(String events) {
    return events.startsWith("O\t") || events.contains("\nO\t");
  }

  private static OutboxEvent parseLine(Fields f) {
    String type = f.text();
    return switch (type) {
      case "R" ->
          new OutboxEvent.Receipt(
              Decision.of(f.text()),
              f.text(),
              f.integer(),
              f.number(),
              f.optional(),
              f.optional(),
              f.optional(),
              f.optional(),
              f.optional(),
              tasks(f.optional()),
              millis(f.hasMore() ? f.optional() : null));
      case "C" ->
          new OutboxEvent.CommandReceipt(
              CommandDecision.of(f.text()),
              f.text(),
              f.integer(),
              f.number(),
              f.optional(),
              f.optional(),
              f.optional(),
              f.optional(),
              results(f));
      case "D" -> new OutboxEvent.Hint(f.text(), f.number(), f.text(), f.integer(), time(f.text()));
      case "O" ->
          new OutboxEvent.Outcome(
              f.text(),
              f.number(),
              f.text(),
              f.text(),
              f.text(),
              f.text(),
              f.text(),
              f.integer(),
              f.optional(),
              f.optional(),
              f.hasMore() && f.text().equals("t"),
              millis(f.hasMore() ? f.optional() : null),
              f.hasMore() ? f.optional() : null,
              f.hasMore() ? base64(f.text()) : null);
      case "B" ->
          new OutboxEvent.Budget(
              f.text(),
              f.number(),
              f.number(),
              f.number(),
              f.number(),
              Double.parseDouble(f.text()),
              f.hasMore() ? f.number() : 0,
              f.hasMore() ? f.number() : 0);
      case "X" ->
          new OutboxEvent.DeadLetter(
              f.text(),
              f.integer(),
              f.number(),
              f.text(),
              RecordEnvelope.decode(base64(f.text())),
              nullableBase64(f.optional()),
              f.text().equals("withheld"));
      default -> throw new IllegalArgumentException("unknown outbox event '" + type + "'");
    };
  }

  private static List<OutboxEvent.Receipt.TaskState> tasks(@Nullable String packed) {
    if (packed == null || packed.isEmpty()) {
      return List.of();
    }
    List<OutboxEvent.Receipt.TaskState> tasks = new ArrayList<>(1);
    for (String one : packed.split(",", -1)) {
      String[] parts = one.split(":", -1);
      Instant dueAt = parts.length < 3 || parts[2].isEmpty() ? null : time(parts[2]);
      tasks.add(new OutboxEvent.Receipt.TaskState(Long.parseLong(parts[0]), parts[1], dueAt));
    }
    return tasks;
  }

  /** Their number, then target and result of each. */
  private static List<CommandResult> results(Fields f) {
    int count = f.integer();
    List<CommandResult> results = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      results.add(new CommandResult(f.text(), f.text()));
    }
    return results;
  }

  private static Instant time(String micros) {
    return Instant.EPOCH.plus(Long.parseLong(micros), ChronoUnit.MICROS);
  }

  private static @Nullable Duration millis(@Nullable String number) {
    return number == null ? null : Duration.ofMillis(Long.parseLong(number));
  }

  private static byte[] base64(String text) {
    return Base64.getMimeDecoder().decode(text);
  }

  private static byte @Nullable [] nullableBase64(@Nullable String text) {
    return text == null ? null : base64(text);
  }

  /** A cursor over the fields of one line. */
  private static final class Fields {
    private final String row;
    private int next;
    private final int end;

    Fields(String row, int start, int end) {
      this.row = row;
      this.next = start;
      this.end = end;
    }

    /** Rows from earlier versions may have fewer fields. */
    boolean hasMore() {
      return next <= end;
    }

    @Nullable String optional() {
      if (next > end) {
        throw new IllegalArgumentException("an outbox event lacks a field: " + row);
      }
      int tab = row.indexOf('\t', next);
      int stop = tab < 0 || tab > end ? end : tab;
      String raw = row.substring(next, stop);
      next = stop + 1;
      if (raw.equals("\\N")) {
        return null;
      }
      return raw.indexOf('\\') < 0 ? raw : unescape(raw);
    }

    String text() {
      String value = optional();
      if (value == null) {
        throw new IllegalArgumentException("an outbox event has null in a field: " + row);
      }
      return value;
    }

    long number() {
      return Long.parseLong(text());
    }

    int integer() {
      return Integer.parseInt(text());
    }

    private static String unescape(String raw) {
      StringBuilder plain = new StringBuilder(raw.length());
      int i = 0;
      while (i < raw.length()) {
        char c = raw.charAt(i++);
        if (c == '\\' && i < raw.length()) {
          c = raw.charAt(i++);
          plain.append(
              switch (c) {
                case 't' -> '\t';
                case 'n' -> '\n';
                case 'r' -> '\r';
                default -> c;
              });
        } else {
          plain.append(c);
        }
      }
      return plain.toString();
    }
  }
}
