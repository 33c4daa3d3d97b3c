package io.escapement.dispatcher.http;

import static java.util.Map.entry;

import io.escapement.dispatcher.DispatcherException;
import io.escapement.text.PropertiesFile;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The keys and values of one channel. Each message says where its key was set. */
final class ChannelSettings {

  /**
   * A value.
   *
   * @param written before references to secrets were replaced; only this is shown
   * @param line 0 if it is not from a file
   * @param warning why the value is probably not what its author meant
   */
  record Setting(String value, String written, int line, @Nullable String warning) {

    private static final Pattern QUOTED_OR_COMMENTED = Pattern.compile("^([\"']).*\\1$|\\s#");

    /** A value that is not from a channel file. */
    static Setting of(String value) {
      return new Setting(value, value, 0, warningFor(value));
    }

    /** The file's reader has checked the entry as written. The resolved value is checked here. */
    static Setting of(PropertiesFile.Entry entry, String value) {
      boolean checked = entry.warning() != null || value.equals(entry.value());
      return new Setting(
          value, entry.value(), entry.line(), checked ? entry.warning() : warningFor(value));
    }

    private static @Nullable String warningFor(String value) {
      return QUOTED_OR_COMMENTED.matcher(value).find()
          ? "quotes or a # comment are part of the value; remove them unless they belong to it"
          : null;
    }
  }

  static final String HEADER = "header.";

  private static final Logger LOG = LoggerFactory.getLogger(ChannelSettings.class);

  /** All keys except {@code header.NAME}. */
  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          entry("url", ""),
          entry("method", "POST"),
          entry("content-type", ""),
          entry("key-header", "Idempotency-Key"),
          entry("replay", ""),
          entry("refused", ""),
          entry("rejected", ""),
          entry("unauthorized", "401,403"),
          entry("body.accepted", ""),
          entry("body.replay", ""),
          entry("body.refused", ""),
          entry("body.rejected", ""),
          entry("body.unauthorized", ""),
          entry("message-id-header", ""),
          entry("message-id-field", ""),
          entry("query.url", ""),
          entry("query.found", "200"),
          entry("query.not-found", ""),
          entry("query.body.found", ""),
          entry("query.body.not-found", ""),
          entry("query.message-id-field", ""),
          entry("signing-secret", ""),
          entry("allow-private", "false"),
          entry("reuse-connections", ""),
          entry("proxy.url", ""),
          entry("proxy.user", ""),
          entry("proxy.password", ""),
          entry("proxy.tunnel", "true"),
          entry("tls.ca", ""),
          entry("tls.ca-password", ""),
          entry("tls.certificate", ""),
          entry("tls.key", ""),
          entry("tls.password", ""),
          entry("connect-timeout-ms", "3000"),
          entry("response-limit-bytes", "16384"));

  private static final String STATUSES = "[2-5][0-9]{2}(\\s*,\\s*[2-5][0-9]{2})*";

  /** A file, or the prefix of an application's properties. */
  private final String origin;

  /** The names of headers keep their letter case, and are compared without it. */
  private final Map<String, Setting> settings = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  ChannelSettings(String origin) {
    this.origin = origin;
  }

  /**
   * Sets a key, whatever its letter case and its separators are: environment variables have dots
   * for hyphens. Returns the setting that it replaces.
   */
  @Nullable Setting put(String key, Setting setting) {
    if (key.regionMatches(true, 0, HEADER, 0, HEADER.length())) {
      return settings.put(HEADER + key.substring(HEADER.length()), setting);
    }
    for (String known : DEFAULTS.keySet()) {
      if (letters(known).equals(letters(key))) {
        return settings.put(known, setting);
      }
    }
    throw wrong(
        setting.line(),
        key + ": unknown key; use one of " + new TreeSet<>(DEFAULTS.keySet()) + " or header.NAME");
  }

  private static String letters(String key) {
    return key.replaceAll("[-._]", "").toLowerCase(Locale.ROOT);
  }

  List<String> headerKeys() {
    return settings.keySet().stream().filter(key -> key.startsWith(HEADER)).toList();
  }

  private Setting setting(String key) {
    return settings.getOrDefault(key, Setting.of(DEFAULTS.getOrDefault(key, "")));
  }

  String value(String key) {
    return setting(key).value();
  }

  /** The value for a message. */
  String shown(String key) {
    return "'" + setting(key).written() + "'";
  }

  boolean isSet(String key) {
    return !value(key).isEmpty();
  }

  /** Requires a key if one of the others is set. */
  void require(String key, String... others) {
    for (String other : others) {
      if (isSet(other) && !isSet(key)) {
        throw wrong(other, "needs " + key + "; set that too");
      }
    }
  }

  /** The message of the parser's {@link IllegalArgumentException} is shown. */
  <T> T parsed(String key, Function<String, T> parser) {
    try {
      return parser.apply(value(key));
    } catch (IllegalArgumentException e) {
      throw wrong(key, String.valueOf(e.getMessage()));
    }
  }

  <T> @Nullable T ifSet(String key, Function<String, T> parser) {
    return isSet(key) ? parsed(key, parser) : null;
  }

  String matching(String key, String pattern, String rule) {
    if (!value(key).matches(pattern)) {
      throw wrong(key, rule + ", not " + shown(key));
    }
    return value(key);
  }

  boolean flag(String key) {
    return Boolean.parseBoolean(matching(key, "(?i)true|false", "must be true or false"));
  }

  int number(String key, int limit) {
    String rule = "must be a number from 1 to " + limit;
    int number = Integer.parseInt(matching(key, "[0-9]{1,9}", rule));
    if (number < 1 || number > limit) {
      throw wrong(key, rule + ", not " + shown(key));
    }
    return number;
  }

  Set<Integer> statuses(String key) {
    Set<Integer> statuses = new TreeSet<>();
    if (isSet(key)) {
      matching(key, STATUSES, "must be a list of statuses like 429,503");
      for (String status : value(key).split(",", -1)) {
        statuses.add(Integer.parseInt(status.strip()));
      }
    }
    return statuses;
  }

  /** Warns of values that are valid, but probably not what their author meant. */
  void logWarnings() {
    settings.forEach(
        (key, setting) -> {
          if (setting.warning() != null) {
            warn(key, setting.warning());
          }
        });
  }

  void warn(String key, String why) {
    LOG.warn("{}: {}: {}", location(setting(key).line()), key, why);
  }

  DispatcherException wrong(String key, String why) {
    String mistake = setting(key).warning();
    return wrong(
        setting(key).line(), key + ": " + why + (mistake == null ? "" : " (" + mistake + ")"));
  }

  DispatcherException wrong(int line, String problem) {
    return new DispatcherException(location(line) + ": " + problem.replaceAll("\\R", " "));
  }

  private String location(int line) {
    return line == 0 ? origin : origin + ":" + line;
  }
}
