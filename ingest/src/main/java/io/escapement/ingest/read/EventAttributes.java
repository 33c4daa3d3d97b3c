package io.escapement.ingest.read;

import io.cloudevents.CloudEvent;
import io.cloudevents.SpecVersion;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.rw.CloudEventRWException;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The CloudEvents attributes of a record, and the first problem found. The problem is not thrown at
 * once, so that the receipt of a refusal can name the valid attributes.
 */
final class EventAttributes {

  static final String SPEC_VERSION = "specversion";

  /** The attributes that CloudEvents define. They are strings in all formats. */
  static final Set<String> CORE = SpecVersion.V1.getAllAttributes();

  /** The extensions that Escapement reads. */
  private static final Set<String> EXTENSIONS =
      Set.of("tenant", "dueat", "delayms", "expiresat", "ttlms", "maxattempts");

  /** Missing attributes are reported in this order. */
  private static final List<String> REQUIRED = List.of(SPEC_VERSION, "id", "source", "type");

  /** No limit on milliseconds or attempts has more digits. */
  private static final int MAX_DIGITS = 18;

  /** Languages without integers write them as 1800000.0 or 1.8e6. */
  private static final Pattern DECIMAL =
      Pattern.compile("-?[0-9]{1,18}(\\.[0-9]{1,18})?([eE][+-]?[0-9]{1,2})?");

  private final StrayTimes strayTimes = new StrayTimes();
  private final Map<String, String> values = new LinkedHashMap<>();
  private final Set<String> seen = new HashSet<>();
  private @Nullable InvalidAttribute problem;

  /** Whether CloudEvents define an attribute, or Escapement does. */
  static boolean isKnown(String name) {
    return CORE.contains(name) || EXTENSIONS.contains(name);
  }

  /** A name as CloudEvents would write it: {@code delayms} for {@code Delay-Ms}. */
  static String plain(String name) {
    return name.replace("-", "").replace("_", "").toLowerCase(Locale.ROOT);
  }

  StrayTimes strayTimes() {
    return strayTimes;
  }

  Set<String> names() {
    return values.keySet();
  }

  void replace(String name, String value) {
    values.put(name, value);
  }

  void put(String name, String value) {
    if (addName(name)) {
      values.put(name, value);
    }
  }

  /** Records a name, with or without a value. A repeated name is a problem. */
  boolean addName(String name) {
    boolean first = seen.add(name);
    if (!first) {
      fail(name, "given more than once");
    }
    return first;
  }

  /** Records a problem with an attribute and drops its value. */
  void fail(String name, String what) {
    seen.add(name);
    values.remove(name);
    if (problem == null) {
      problem = new InvalidAttribute(name, what);
    }
  }

  void requireValid() throws InvalidAttribute {
    if (problem != null) {
      throw problem;
    }
  }

  @Nullable String get(String name) {
    return values.get(name);
  }

  /** For the receipt of a refusal: null if the attribute is absent or invalid. */
  @Nullable String textIfValid(String name, int maxBytes) {
    String value = values.get(name);
    return value == null || WireText.problem(value, maxBytes) != null ? null : value;
  }

  /** Null if the attribute is absent. */
  @Nullable String text(String name, int maxBytes) throws InvalidAttribute {
    String value = values.get(name);
    if (value != null) {
      WireText.require(name, value, maxBytes);
    }
    return value;
  }

  String requiredText(String name, int maxBytes) throws InvalidAttribute {
    String value = text(name, maxBytes);
    if (value == null) {
      throw new InvalidAttribute(name, "missing");
    }
    return value;
  }

  /** Null if the attribute is absent. */
  @Nullable Long wholeNumber(String name) throws InvalidAttribute {
    String text = values.get(name);
    if (text == null) {
      return null;
    }
    int sign = text.startsWith("-") ? 1 : 0;
    if (text.length() > sign && text.chars().skip(sign).allMatch(c -> c >= '0' && c <= '9')) {
      return bounded(name, text, text.length() - sign, text);
    }
    if (DECIMAL.matcher(text).matches()) {
      BigDecimal number = new BigDecimal(text).stripTrailingZeros();
      if (number.scale() <= 0) {
        return bounded(name, text, number.precision() - number.scale(), number.toPlainString());
      }
    }
    throw new InvalidAttribute(name, WireText.quote(text) + " is not a whole number");
  }

  private static long bounded(String name, String written, int digits, String number)
      throws InvalidAttribute {
    if (digits > MAX_DIGITS) {
      throw new InvalidAttribute(
          name, WireText.quote(written) + " has more than " + MAX_DIGITS + " digits");
    }
    return Long.parseLong(number);
  }

  /** Validates the attributes with the CloudEvents SDK, one by one to know which is wrong. */
  CloudEvent toEvent() throws InvalidAttribute {
    requireValid();
    for (String name : REQUIRED) {
      if (!values.containsKey(name)) {
        throw values.keySet().stream()
            .filter(given -> plain(given).equals(name))
            .map(EventAttributes::badName)
            .findFirst()
            .orElseGet(() -> new InvalidAttribute(name, "missing"));
      }
    }
    String version = values.get(SPEC_VERSION);
    if (!"1.0".equals(version)) {
      throw new InvalidAttribute(SPEC_VERSION, WireText.quote(version) + " is not '1.0'");
    }
    CloudEventBuilder builder = CloudEventBuilder.v1();
    for (Map.Entry<String, String> attribute : values.entrySet()) {
      // The SDK throws for an empty subject. A request's reader refuses it; a command's ignores it.
      boolean emptySubject = attribute.equals(Map.entry("subject", ""));
      if (!attribute.getKey().equals(SPEC_VERSION) && !emptySubject) {
        set(builder, attribute.getKey(), attribute.getValue());
      }
    }
    return builder.build();
  }

  private static void set(CloudEventBuilder builder, String name, String value)
      throws InvalidAttribute {
    if (name.isEmpty()) {
      throw new InvalidAttribute("ce_", "an attribute without a name");
    }
    try {
      builder.withContextAttribute(
          name, name.equals("time") ? RequestTimes.asRfc3339(value) : value);
    } catch (CloudEventRWException e) {
      throw switch (e.getKind()) {
        case INVALID_ATTRIBUTE_NAME, INVALID_EXTENSION_NAME -> badName(name);
        case INVALID_ATTRIBUTE_VALUE ->
            name.equals("time")
                ? RequestTimes.notATime(name, value)
                : new InvalidAttribute(name, WireText.quote(value) + " is not a valid value");
        default -> new InvalidAttribute(name, WireText.shorten(e.getMessage()));
      };
    }
  }

  private static InvalidAttribute badName(String name) {
    String problem = "not a CloudEvents attribute name (lower-case letters and digits)";
    return new InvalidAttribute(
        name, isKnown(plain(name)) ? problem + "; did you mean " + plain(name) + "?" : problem);
  }
}
