package io.escapement.config;

import io.escapement.dispatcher.limits.LaneLimit;
import io.escapement.ledger.LedgerUrl;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/**
 * How the value of a setting is written.
 *
 * @param placeholder stands for the value in help texts
 * @param parser throws an {@link IllegalArgumentException} that says what to write instead
 */
record ValueType(String placeholder, Function<String, ?> parser) {

  private static final Pattern TIME = Pattern.compile("(?i)(\\d{1,9}) ?(ms|s|m|h|d)");
  private static final Pattern LIMIT =
      Pattern.compile("([^,=]+)=([1-9]\\d{0,4})(?:@(\\d{1,6}(?:\\.\\d{1,3})?))?");

  static ValueType text(String placeholder) {
    return text(placeholder, "(?s).+", "write a value, it can't be empty");
  }

  static ValueType optionalText(String placeholder) {
    return new ValueType(placeholder, text -> text);
  }

  static ValueType text(String placeholder, String regex, String cure) {
    Pattern pattern = Pattern.compile(regex);
    return new ValueType(
        placeholder,
        text -> {
          require(pattern.matcher(text).matches(), cure);
          return text;
        });
  }

  static ValueType ledgerUrl() {
    return new ValueType(
        "JDBC_URL",
        text -> {
          LedgerUrl.of(text);
          return text;
        });
  }

  /** Whatever Kafka's clients accept. It is read without spaces and empty entries. */
  static ValueType brokers() {
    return new ValueType(
        "HOST:PORT[,…]",
        text -> {
          List<String> all =
              Arrays.stream(text.split(",", -1))
                  .map(String::strip)
                  .filter(one -> !one.isEmpty())
                  .toList();
          require(
              !all.isEmpty() && all.stream().allMatch(ValueType::isBroker),
              "write host:port, several separated by commas");
          return String.join(",", all);
        });
  }

  private static boolean isBroker(String address) {
    Integer port = address.matches("\\S+:\\d{1,5}") ? Utils.getPort(address) : null;
    return port != null && port <= 65_535;
  }

  /** Empty, or a URL for PostgreSQL's own driver. */
  static ValueType directUrl() {
    return new ValueType(
        "JDBC_URL",
        text -> {
          require(
              text.isEmpty() || !LedgerUrl.of(text).isWrapped(),
              "write jdbc:postgresql://host:port/database");
          return text;
        });
  }

  /** One of some words in any letter case. It is read in lower case. */
  static ValueType choice(String placeholder, String... words) {
    return new ValueType(
        placeholder,
        text -> {
          String word = text.toLowerCase(Locale.ROOT);
          require(List.of(words).contains(word), "write " + String.join(" or ", words));
          return word;
        });
  }

  /** True, false or empty. */
  static ValueType optionalBoolean() {
    ValueType given = choice("true|false", "true", "false");
    return new ValueType(
        given.placeholder(), text -> text.isEmpty() ? text : given.parser().apply(text));
  }

  static ValueType number(int min, int max) {
    String cure = "write a whole number from " + min + " to " + max;
    return new ValueType(
        "N",
        text -> {
          try {
            int number = Integer.parseInt(text);
            require(number >= min && number <= max, cure);
            return number;
          } catch (NumberFormatException e) {
            throw new IllegalArgumentException(cure, e);
          }
        });
  }

  /** -1 is Kafka's own value for the broker's default. */
  static ValueType replicas() {
    return new ValueType(
        "N",
        text -> {
          require(
              text.matches("-1|\\+?0*([1-9]|10)"),
              "write a whole number from 1 to 10, or -1 for the broker's default");
          return Integer.parseInt(text);
        });
  }

  static ValueType time(String min, String max) {
    return new ValueType(
        "TIME",
        text -> {
          Duration time = duration(text);
          require(
              time.compareTo(duration(min)) >= 0 && time.compareTo(duration(max)) <= 0,
              "write " + min + " to " + max);
          return time;
        });
  }

  static Duration duration(String text) {
    Matcher parts = TIME.matcher(text);
    require(parts.matches(), "write a number with its unit: 500ms, 30s, 5m or 1h");
    long number = Long.parseLong(parts.group(1));
    return switch (parts.group(2).toLowerCase(Locale.ROOT)) {
      case "ms" -> Duration.ofMillis(number);
      case "s" -> Duration.ofSeconds(number);
      case "m" -> Duration.ofMinutes(number);
      case "h" -> Duration.ofHours(number);
      default -> Duration.ofDays(number);
    };
  }

  /** Names separated by commas. The list may be empty if the pattern matches an empty name. */
  static ValueType names(String regex, String cure) {
    Pattern pattern = Pattern.compile(regex);
    return new ValueType(
        "NAME[,NAME]",
        text -> {
          if (text.isBlank() && pattern.matcher("").matches()) {
            return List.of();
          }
          List<String> names = Arrays.stream(text.split(",", -1)).map(String::strip).toList();
          require(names.stream().allMatch(name -> pattern.matcher(name).matches()), cure);
          return names;
        });
  }

  /** A map of {@link LaneLimit} by name. */
  static ValueType limits() {
    return new ValueType("NAME=N[@RATE][,…]", ValueType::limits);
  }

  private static Map<String, LaneLimit> limits(String text) {
    Map<String, LaneLimit> limits = new TreeMap<>();
    for (String limit : text.isBlank() ? new String[0] : text.split(",", -1)) {
      Matcher parts = LIMIT.matcher(limit.strip());
      String cure = "write NAME=N or NAME=N@RATE, separated by commas";
      require(parts.matches(), cure);
      String rate = parts.group(3);
      double perSecond = rate == null ? Double.POSITIVE_INFINITY : Double.parseDouble(rate);
      require(perSecond > 0, cure);
      String name = parts.group(1);
      LaneLimit previous =
          limits.put(name, new LaneLimit(Integer.parseInt(parts.group(2)), perSecond));
      require(previous == null, "write only one limit for " + name);
    }
    return limits;
  }

  private static void require(boolean valid, String cure) {
    if (!valid) {
      throw new IllegalArgumentException(cure);
    }
  }
}
