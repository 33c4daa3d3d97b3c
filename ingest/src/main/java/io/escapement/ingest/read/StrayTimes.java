package io.escapement.ingest.read;

import io.escapement.ledger.Suggestion;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Times that a record gives under another name or in another location than a request's attributes.
 * If they were ignored, the task would run at the wrong time. So a time with our name is used where
 * its meaning is clear, and any other is refused.
 */
final class StrayTimes {

  /**
   * Attributes whose misspelling would go unnoticed at first. Each name is a word plus a suffix of
   * two letters.
   */
  private static final List<String> TIMES = List.of("delayms", "dueat", "ttlms", "expiresat");

  /** Names that other software does not use, so they are accepted without a prefix. */
  private static final Set<String> OURS = Set.of("delayms", "dueat", "ttlms");

  /** Early versions of CloudEvents, and serialized Java objects, have their extensions here. */
  private static final String EXTENSIONS = "extensions";

  private static final Pattern OPTIONS =
      Pattern.compile("(?i)opts|options|meta|metadata|headers|attributes|schedul(e|ing)");

  private static final Set<String> USED_IF_EXTENSION =
      Set.of("delayms", "dueat", "ttlms", "expiresat", "expirytime", "maxattempts");

  /** What other queues call a delay, and a due time. */
  private static final Pattern DELAY =
      Pattern.compile(
          "x?(initial|delivery)?delay(in)?(ms|millis|milliseconds|s|secs?|seconds|mins?|minutes"
              + "|hours|days)?|countdown|runin");

  private static final Pattern DUE =
      Pattern.compile(
          "x?((run|execute|deliver|send|process|fire|trigger)(at|after)|startafter|dueat"
              + "|availableat|scheduled?(at|for|time|enqueuetime)|notbefore|(delay|wait)until)");

  /**
   * @param location where the producer wrote it
   * @param text null if it is not a string or number
   */
  private record Stray(String location, String name, @Nullable String text) {}

  private final List<Stray> used = new ArrayList<>();
  private final List<Stray> suspicious = new ArrayList<>();

  /** Something that the producer meant as an extension attribute, but wrote elsewhere. */
  void extension(String location, String name, @Nullable String text) {
    String plain = EventAttributes.plain(name);
    if (USED_IF_EXTENSION.contains(plain)) {
      used.add(new Stray(location, plain, text));
    } else if (isDue(plain) || TIMES.stream().anyMatch(time -> resembles(plain, time))) {
      suspicious.add(new Stray(location, plain, text));
    }
  }

  /** A header without a prefix. It may belong to other software, so "expiresAt" is ignored. */
  void header(String key, Supplier<@Nullable String> text) {
    String plain = EventAttributes.plain(key);
    if (OURS.contains(plain) || key.equals("expiresat") || key.equals("expirytime")) {
      used.add(new Stray(key, plain, text.get()));
    } else if (isDue(plain)) {
      suspicious.add(new Stray(key, plain, text.get()));
    }
  }

  /**
   * A member of a nested object. Only extensions and options are examined, because elsewhere
   * "delay" may mean a retry's backoff.
   */
  void member(String object, String name, @Nullable String text) {
    String location = WireText.shorten(object) + "." + name;
    String plain = EventAttributes.plain(name);
    if (object.equalsIgnoreCase(EXTENSIONS)) {
      extension(location, name, text);
    } else if (OPTIONS.matcher(object).matches() && (OURS.contains(plain) || isDue(plain))) {
      suspicious.add(new Stray(location, plain, text));
    }
  }

  /** Makes attributes of the times whose meaning is clear. */
  void addTo(EventAttributes attributes) throws InvalidAttribute {
    for (Stray stray : used) {
      String given = attributes.get(stray.name());
      if (stray.text() == null) {
        throw new InvalidAttribute(stray.location(), "neither a string nor a number");
      }
      if (given != null && !given.equals(stray.text())) {
        throw new InvalidAttribute(
            stray.location(), "differs from the attribute " + stray.name() + "; keep one");
      }
      attributes.replace(stray.name(), stray.text());
    }
  }

  /**
   * Refuses names like {@code delay}, {@code runat} or {@code dealyms}, unless the request has the
   * attribute that they resemble. Other extensions are allowed.
   */
  void refuseOthers(EventAttributes attributes, Instant issuedAt) throws InvalidAttribute {
    for (String name : attributes.names()) {
      if (!EventAttributes.isKnown(name)) {
        refuseMisspelt(name, name, attributes);
        refuseDue(new Stray(name, name, attributes.get(name)), attributes, issuedAt);
      }
    }
    for (Stray stray : suspicious) {
      if (isDue(stray.name())) {
        refuseDue(stray, attributes, issuedAt);
      } else {
        refuseMisspelt(stray.location(), stray.name(), attributes);
      }
    }
  }

  private static void refuseMisspelt(String location, String name, EventAttributes attributes)
      throws InvalidAttribute {
    for (String meant : TIMES) {
      if (attributes.get(meant) == null && resembles(name, meant)) {
        throw unknown(location, meant);
      }
    }
  }

  /** Allows a delay of zero and a time in the past, because the task is due at once anyway. */
  private static void refuseDue(Stray stray, EventAttributes attributes, Instant issuedAt)
      throws InvalidAttribute {
    if (!isDue(stray.name())
        || attributes.get("delayms") != null
        || attributes.get("dueat") != null
        || "0".equals(stray.text())) {
      return;
    }
    boolean delay = DELAY.matcher(stray.name()).matches();
    Instant time = delay || stray.text() == null ? null : time(stray.text());
    if (time == null || time.isAfter(issuedAt)) {
      throw unknown(stray.location(), delay ? "delayms" : "dueat");
    }
  }

  /** RFC 3339, or seconds or milliseconds since 1970; otherwise null. */
  private static @Nullable Instant time(String text) {
    if (text.matches("[0-9]{10}|[0-9]{13}")) {
      return Instant.ofEpochMilli(Long.parseLong(text) * (text.length() == 10 ? 1_000 : 1));
    }
    return RequestTimes.tryParse(text);
  }

  private static InvalidAttribute unknown(String location, String meant) {
    return new InvalidAttribute(
        location, "not an attribute of requests; did you mean " + meant + "?");
  }

  private static boolean isDue(String name) {
    return DELAY.matcher(name).matches() || DUE.matcher(name).matches();
  }

  private static boolean resembles(String name, String meant) {
    int typos = meant.length() / 4;
    return name.startsWith(meant.substring(0, meant.length() - 2))
        || (Math.abs(name.length() - meant.length()) <= typos
            && Suggestion.distance(name, meant) <= typos);
  }
}
