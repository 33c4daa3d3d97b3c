package io.escapement.boot;

import io.escapement.config.Key;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Turns the settings in a message into an application's properties. The parts also run without
 * Spring, so their messages lack the prefix.
 */
public final class PropertyNames {

  private static final String KEYS =
      Arrays.stream(Key.values())
          .map(key -> Pattern.quote(key.key()))
          .collect(Collectors.joining("|"));

  /** Not all of {@code kafka.*}, because the names of brokers begin like that too. */
  private static final String OF_CLIENTS =
      "kafka\\.(sasl|ssl|security|max|heartbeat)\\b(?![\\w.-]*:\\d)|(?<=did you mean )kafka\\.";

  /** As {@code Config.of} describes a given setting, which may be misspelt. */
  private static final String GIVEN = "[\\w.-]++ \\(set by the application\\)";

  private static final Pattern SETTING =
      Pattern.compile(
          "(?<![\\w./'-]|kind )(?!escapement\\.)(?=(%s)(?!\\.?[\\w-])|%s|%s)"
              .formatted(KEYS, OF_CLIENTS, GIVEN));

  private PropertyNames() {}

  /** Changes nothing the second time. */
  public static String in(String message) {
    return SETTING.matcher(message).replaceAll("escapement.");
  }
}
