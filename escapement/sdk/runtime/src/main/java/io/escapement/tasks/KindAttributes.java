package io.escapement.tasks;

import io.escapement.config.Config;
import io.escapement.ledger.Limits;
import io.escapement.ledger.application.KeyDeclaration;
import io.escapement.ledger.application.KindDeclaration;
import io.escapement.ledger.application.LimitDeclaration;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a {@link TaskKind}. An {@link IllegalArgumentException} names a wrong attribute. */
final class KindAttributes {

  /** The default of limits. Zero is a mistake, which must not mean "unlimited". */
  private static final int UNSET = -1;

  private static final Pattern RATE = Pattern.compile("(\\d{1,9}) ?/ ?(\\d.*)");

  private KindAttributes() {}

  static KindDeclaration read(TaskKind kind, String source, String defaultQueue) {
    return new KindDeclaration(
        source,
        checkedName(kind.value()),
        kind.queue().isEmpty() ? defaultQueue : Arguments.queue(kind.queue()),
        kind.channel().isEmpty() ? "local" : kind.channel(),
        checkedAttempts(kind.maxAttempts()),
        time("lease", kind.lease()),
        time("timeout", kind.timeout()),
        time("backoff", kind.backoff()),
        time("maxBackoff", kind.maxBackoff()),
        key(kind),
        limit(kind),
        kind.publishResult());
  }

  static List<String> formerNames(TaskKind kind, boolean recurring) {
    List<String> names = Stream.of(kind.formerNames()).map(KindAttributes::checkedName).toList();
    if (names.isEmpty()) {
      return names;
    }
    if (names.contains(kind.value()) || Set.copyOf(names).size() < names.size()) {
      throw refusal("formerNames", names, "leave out the present name, and name each only once");
    }
    if (recurring
        || kind.concurrency() != UNSET
        || !kind.rate().isEmpty()
        || kind.key() == KeyMode.REPLACE) {
      throw refusal(
          "formerNames",
          names,
          "a schedule, concurrency, rate and KeyMode.REPLACE don't hold across two names, so keep the kind's former name");
    }
    if (kind.key() == KeyMode.ORDERED && kind.keyGroup().isEmpty()) {
      throw refusal(
          "formerNames",
          names,
          "add keyGroup = \"%s\", so that new tasks don't overtake those of the former name"
              .formatted(names.getFirst()));
    }
    return names;
  }

  private static String checkedName(String name) {
    Arguments.text("name", name, Limits.KIND_BYTES);
    // The event id is KIND/ID, and a grant ends a prefix with an asterisk.
    if (name.contains("/") || name.contains("*") || name.startsWith("escapement.")) {
      throw new IllegalArgumentException(
          "the name must not contain / or *, nor begin with escapement.; choose another");
    }
    return name;
  }

  private static @Nullable Integer checkedAttempts(int attempts) {
    if (attempts < 0 || attempts > Limits.MAX_ATTEMPTS) {
      throw new IllegalArgumentException("maxAttempts must be from 1 to " + Limits.MAX_ATTEMPTS);
    }
    return attempts == 0 ? null : attempts;
  }

  private static KeyDeclaration key(TaskKind kind) {
    String group = kind.keyGroup();
    if (!group.isEmpty() && kind.key() == KeyMode.NONE) {
      throw refusal("keyGroup", group, "add key = KeyMode.ORDERED or REPLACE, or remove it");
    }
    Duration maxWait = time("maxWait", kind.maxWait());
    if (maxWait != null && kind.key() != KeyMode.REPLACE) {
      throw refusal("maxWait", kind.maxWait(), "add key = KeyMode.REPLACE, or remove it");
    }
    if (maxWait != null && maxWait.isZero()) {
      throw refusal("maxWait", kind.maxWait(), "make it longer than zero, or remove it");
    }
    return new KeyDeclaration(
        kind.key().name(),
        group.isEmpty() ? null : Arguments.text("keyGroup", group, Limits.KIND_BYTES),
        maxWait);
  }

  private static LimitDeclaration limit(TaskKind kind) {
    Integer concurrency = count("concurrency", kind.concurrency());
    Integer burst = count("burst", kind.burst());
    if (kind.rate().isEmpty()) {
      if (burst != null) {
        throw refusal("burst", burst, "add a rate, or remove it");
      }
      return new LimitDeclaration(concurrency, null, null, null);
    }
    Matcher parts = RATE.matcher(kind.rate());
    if (!parts.matches()) {
      throw refusal("rate", kind.rate(), "write a number and a time: 100/1s or 5/10m");
    }
    int rate = Integer.parseInt(parts.group(1));
    Duration per = time("rate", kind.rate(), parts.group(2));
    if (rate == 0 || per.isZero()) {
      throw refusal("rate", kind.rate(), "make both numbers 1 or more, or pause the kind");
    }
    return new LimitDeclaration(concurrency, rate, per, burst);
  }

  private static @Nullable Integer count(String attribute, int value) {
    if (value < 1 && value != UNSET) {
      throw refusal(attribute, value, "make it 1 or more, or pause the kind");
    }
    return value == UNSET ? null : value;
  }

  private static @Nullable Duration time(String attribute, String text) {
    return text.isEmpty() ? null : time(attribute, text, text);
  }

  private static Duration time(String attribute, String value, String part) {
    try {
      return Config.parseTime(part);
    } catch (IllegalArgumentException e) {
      throw refusal(attribute, value, String.valueOf(e.getMessage()));
    }
  }

  private static IllegalArgumentException refusal(String attribute, Object value, String fix) {
    Object shown = value instanceof String ? "'" + value + "'" : value;
    return new IllegalArgumentException(attribute + " is " + shown + "; " + fix);
  }
}
