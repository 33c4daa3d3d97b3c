package io.escapement.dispatcher.http;

import io.escapement.api.Call;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A URL or header value with placeholders for the values of a call. */
public final class Template {

  private static final String ADDRESS = "{address}";
  private static final int MAX_PORT = 65_535;
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^{}]*)}");
  private static final Pattern URL_WITH_FIXED_HOST =
      Pattern.compile("(?i:https?)://[^/?#{}@]+([/?#].*)?");

  private static final Map<String, Function<Call, String>> VALUES =
      Map.of(
          "address", call -> Objects.requireNonNullElse(call.address(), ""),
          "key", call -> call.task().idempotencyKey(),
          "tenant", call -> call.task().tenant(),
          "kind", call -> call.task().kind(),
          "source", call -> call.task().source(),
          "id", call -> call.task().eventId(),
          "subject", call -> Objects.requireNonNullElse(call.task().subject(), ""));

  private final String text;

  private Template(String text) {
    this.text = text;
  }

  /**
   * Reads the template of a header value.
   *
   * @throws IllegalArgumentException if it has an unknown placeholder
   */
  static Template of(String text) {
    Set<String> unknown = new TreeSet<>();
    PLACEHOLDER.matcher(text).results().map(found -> found.group(1)).forEach(unknown::add);
    unknown.removeAll(VALUES.keySet());
    if (!unknown.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown placeholders " + unknown + "; use " + new TreeSet<>(VALUES.keySet()));
    }
    return new Template(text);
  }

  /**
   * Reads the template of a URL. It must have a fixed host or be {@code {address}}, so that a
   * request can't choose the host.
   *
   * @throws IllegalArgumentException if it is neither
   */
  static Template ofUrl(String text) {
    Template url = of(text);
    if (!url.isAddress()) {
      if (!URL_WITH_FIXED_HOST.matcher(text).matches()) {
        throw new IllegalArgumentException(
            "must be {address}, or start with http:// or https:// and a host without placeholders");
      }
      httpUri(PLACEHOLDER.matcher(text).replaceAll("x"));
    }
    return url;
  }

  /** Whether the whole URL is the address from the recipient's preference. */
  boolean isAddress() {
    return text.equals(ADDRESS);
  }

  /** Whether this is a URL with a fixed host and without TLS. */
  boolean isPlainHttp() {
    return text.regionMatches(true, 0, "http:", 0, "http:".length());
  }

  /** Returns the text with the call's values, not encoded. */
  String fill(Call call) {
    return fill(call, UnaryOperator.identity());
  }

  /**
   * Returns the URL for a call.
   *
   * @throws IllegalArgumentException if the address is invalid, or if a value is empty or a dot
   *     segment, which would change the path
   */
  URI uri(Call call) {
    return httpUri(isAddress() ? fill(call) : fill(call, Template::urlPart));
  }

  private String fill(Call call, UnaryOperator<String> encode) {
    return PLACEHOLDER
        .matcher(text)
        .replaceAll(
            found -> {
              Function<Call, String> value = Objects.requireNonNull(VALUES.get(found.group(1)));
              return Matcher.quoteReplacement(encode.apply(value.apply(call)));
            });
  }

  private static String urlPart(String value) {
    if (value.isEmpty() || value.equals(".") || value.equals("..")) {
      throw new IllegalArgumentException(
          "a placeholder of the URL has the value '" + value + "', which would change the path");
    }
    return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Messages leave out the URL, which may contain a secret. */
  static URI httpUri(String text) {
    URI uri;
    try {
      uri = new URI(text);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("not a URL: " + e.getReason());
    }
    if (!"http".equalsIgnoreCase(uri.getScheme()) && !"https".equalsIgnoreCase(uri.getScheme())) {
      throw new IllegalArgumentException("not an http or https URL");
    }
    URI server = uri.getHost() == null ? withoutUnderscores(uri) : uri;
    if (server.getHost() == null || server.getUserInfo() != null || server.getPort() > MAX_PORT) {
      throw new IllegalArgumentException("a URL must have a valid host and port, and no user name");
    }
    return uri;
  }

  /** {@link URI} finds no host in names like {@code mail_service}, which Docker resolves. */
  private static URI withoutUnderscores(URI uri) {
    String authority = uri.getRawAuthority();
    return authority == null ? uri : URI.create("//" + authority.replace('_', 'x'));
  }

  @Override
  public String toString() {
    return text;
  }
}
