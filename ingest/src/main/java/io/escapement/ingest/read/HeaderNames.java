package io.escapement.ingest.read;

import io.escapement.event.RecordJson;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The names of the scheduling headers, and of what was probably meant to be one. */
final class HeaderNames {

  static final String PREFIX = "escapement-";
  static final String TOPIC = PREFIX + "topic";
  static final String KEY = PREFIX + "key";
  static final String DUE = PREFIX + "due";
  static final String DELAY = PREFIX + "delay-ms";
  static final String PARTITION = PREFIX + "partition";
  static final String TOMBSTONE = PREFIX + "tombstone";
  static final String TENANT = PREFIX + "tenant";
  static final String CHANNEL = PREFIX + "channel";
  static final String ID = RecordJson.ID_HEADER;
  static final String CANCEL = PREFIX + "cancel";

  // Those of etf1's kafka-message-scheduler.
  static final String EPOCH = "scheduler-epoch";
  static final String TARGET_TOPIC = "scheduler-target-topic";
  static final String TARGET_KEY = "scheduler-target-key";

  static final List<String> OF_LATER =
      List.of(TOPIC, DUE, DELAY, ID, CANCEL, PARTITION, TENANT, CHANNEL);
  static final List<String> OF_DELAYED =
      List.of(TOPIC, KEY, DUE, DELAY, PARTITION, TOMBSTONE, TENANT, CHANNEL);
  static final List<String> ALL =
      Stream.of(OF_LATER, OF_DELAYED, List.of(EPOCH, TARGET_TOPIC, TARGET_KEY))
          .flatMap(List::stream)
          .distinct()
          .toList();

  private static final Map<String, String> BY_LETTERS =
      ALL.stream().collect(Collectors.toMap(HeaderNames::letters, name -> name));
  private static final int MAX_TYPOS = 2;

  private HeaderNames() {}

  /** The header that a name resembles most, whatever its case and separators; null if none. */
  static @Nullable String resembled(String name) {
    String letters = letters(name);
    if (letters.startsWith("x")) {
      letters = letters.substring(1);
    }
    String nearest = null;
    int fewest = MAX_TYPOS + 1;
    for (Map.Entry<String, String> own : BY_LETTERS.entrySet()) {
      int typos = typos(letters, own.getKey());
      // Two other letters make another word of a short name, as in escapement_no.
      boolean isOtherWord = typos == MAX_TYPOS && own.getValue().length() <= KEY.length();
      if (typos < fewest && !isOtherWord) {
        nearest = own.getValue();
        fewest = typos;
      }
    }
    return nearest;
  }

  private static String letters(String name) {
    StringBuilder letters = new StringBuilder();
    name.toLowerCase(Locale.ROOT)
        .chars()
        .filter(Character::isLetterOrDigit)
        .forEach(letters::appendCodePoint);
    return letters.toString();
  }

  /** The letters that are missing, added, changed or swapped, up to one more than is allowed. */
  private static int typos(String a, String b) {
    if (Math.abs(a.length() - b.length()) > MAX_TYPOS) {
      return MAX_TYPOS + 1;
    }
    return typos(a, 0, b, 0, MAX_TYPOS + 1);
  }

  private static int typos(String a, int fromA, String b, int fromB, int most) {
    int i = fromA;
    int j = fromB;
    while (i < a.length() && j < b.length() && a.charAt(i) == b.charAt(j)) {
      i++;
      j++;
    }
    if (i == a.length() || j == b.length()) {
      return Math.min(most, a.length() - i + b.length() - j);
    }
    if (most == 1) {
      return 1;
    }
    int rest =
        Math.min(
            typos(a, i + 1, b, j + 1, most - 1),
            Math.min(typos(a, i + 1, b, j, most - 1), typos(a, i, b, j + 1, most - 1)));
    boolean swapped =
        i + 1 < a.length()
            && j + 1 < b.length()
            && a.charAt(i) == b.charAt(j + 1)
            && a.charAt(i + 1) == b.charAt(j);
    return 1 + (swapped ? Math.min(rest, typos(a, i + 2, b, j + 2, most - 1)) : rest);
  }
}
