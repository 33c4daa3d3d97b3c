package io.escapement.dispatcher.http;

import com.fasterxml.jackson.core.JsonPointer;
import io.escapement.dispatcher.http.ResponseRules.Meaning;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.jspecify.annotations.Nullable;

/**
 * A channel's settings, checked. docs/reference/channels.md explains each key; a key that is not
 * set is null or empty.
 */
record HttpChannelConfig(
    String name,
    Template url,
    String method,
    @Nullable String contentType,
    Map<String, Template> headers,
    @Nullable String keyHeader,
    @Nullable Template queryUrl,
    ResponseRules responses,
    List<byte[]> signingSecrets,
    boolean allowPrivate,
    @Nullable Boolean reuseConnections,
    @Nullable ProxyServer proxy,
    TlsSocketStrategy tls,
    Duration connectTimeout,
    int responseLimit) {

  private static final int MAX_CONNECT_MILLIS = 60_000;
  private static final int MAX_RESPONSE_BYTES = 1 << 20;
  private static final Pattern HEADER_NAME = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]+");

  /** Headers that the HTTP client writes itself. */
  private static final Set<String> RESERVED =
      Set.of(
          "connection",
          "content-length",
          "content-type",
          "expect",
          "host",
          "transfer-encoding",
          "upgrade");

  /**
   * Checks the settings of a channel.
   *
   * @throws io.escapement.dispatcher.DispatcherException if one is wrong
   */
  static HttpChannelConfig read(String name, ChannelSettings settings) {
    if (!settings.isSet("url")) {
      throw settings.wrong("url", "is missing; set the address to call");
    }
    HttpChannelConfig config =
        new HttpChannelConfig(
            name,
            settings.parsed("url", Template::ofUrl),
            settings
                .matching("method", "(?i)POST|PUT|PATCH", "must be PATCH, POST or PUT")
                .toUpperCase(Locale.ROOT),
            settings.ifSet("content-type", Function.identity()),
            headers(settings),
            headerName(settings, "key-header"),
            settings.ifSet("query.url", Template::ofUrl),
            responses(settings),
            settings.parsed("signing-secret", WebhookSignature::secrets),
            settings.flag("allow-private"),
            settings.isSet("reuse-connections") ? settings.flag("reuse-connections") : null,
            ProxyServer.read(settings),
            ChannelTls.read(settings),
            Duration.ofMillis(settings.number("connect-timeout-ms", MAX_CONNECT_MILLIS)),
            settings.number("response-limit-bytes", MAX_RESPONSE_BYTES));
    settings.logWarnings();
    return config;
  }

  private static ResponseRules responses(ChannelSettings settings) {
    if (settings.isSet("query.url")) {
      if (!settings.isSet("query.not-found") && !settings.isSet("query.body.not-found")) {
        throw settings.wrong(
            "query.not-found",
            "is missing; set the statuses that mean that no earlier call was accepted");
      }
      // A provider that reports errors with 200 does so for queries too.
      settings.require("query.body.found", "body.accepted");
    }
    settings.require("query.body.found", "query.body.not-found");
    settings.require(
        "body.accepted", "body.replay", "body.refused", "body.rejected", "body.unauthorized");
    requireOneMeaning(settings, "replay", "refused", "rejected");
    requireOneMeaning(settings, "replay", "rejected", "unauthorized");
    requireOneMeaning(settings, "query.found", "query.not-found");
    for (String failure : List.of("body.refused", "body.rejected", "body.unauthorized")) {
      requireDisjoint(settings, "body.accepted", failure);
      requireDisjoint(settings, "body.replay", failure);
    }
    requireDisjoint(settings, "body.refused", "body.rejected");
    requireDisjoint(settings, "query.body.found", "query.body.not-found");
    JsonPointer id = settings.ifSet("message-id-field", BodyRule::pointer);
    JsonPointer queryId = settings.ifSet("query.message-id-field", BodyRule::pointer);
    return new ResponseRules(
        new Meaning(Set.of(), settings.parsed("body.accepted", BodyRule::parse)),
        meaning(settings, "replay", "body.replay"),
        meaning(settings, "refused", "body.refused"),
        meaning(settings, "rejected", "body.rejected"),
        meaning(settings, "unauthorized", "body.unauthorized"),
        meaning(settings, "query.found", "query.body.found"),
        meaning(settings, "query.not-found", "query.body.not-found"),
        headerName(settings, "message-id-header"),
        id,
        queryId == null ? id : queryId);
  }

  private static Meaning meaning(ChannelSettings settings, String statuses, String body) {
    return new Meaning(settings.statuses(statuses), settings.parsed(body, BodyRule::parse));
  }

  private static void requireOneMeaning(ChannelSettings settings, String... keys) {
    Set<Integer> seen = new TreeSet<>();
    for (String key : keys) {
      for (int status : settings.statuses(key)) {
        if (!seen.add(status)) {
          throw settings.wrong(
              key,
              "status %d: is in more than one of %s; remove it from the others"
                  .formatted(status, List.of(keys)));
        }
      }
    }
  }

  private static void requireDisjoint(ChannelSettings settings, String one, String other) {
    if (settings.parsed(one, BodyRule::parse).overlaps(settings.parsed(other, BodyRule::parse))) {
      throw settings.wrong(other, "has a condition that " + one + " has too; keep one");
    }
  }

  private static Map<String, Template> headers(ChannelSettings settings) {
    Map<String, Template> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String key : settings.headerKeys()) {
      String name = key.substring(ChannelSettings.HEADER.length());
      if (!canBeSet(name)) {
        throw settings.wrong(
            key, "this header can't be set; for the content type use the key content-type");
      }
      headers.put(name, settings.parsed(key, Template::of));
    }
    return headers;
  }

  private static @Nullable String headerName(ChannelSettings settings, String key) {
    String name = settings.ifSet(key, Function.identity());
    if (name != null && !canBeSet(name)) {
      throw settings.wrong(
          key, settings.shown(key) + " is not a valid header here; use another name");
    }
    return name;
  }

  private static boolean canBeSet(String header) {
    return HEADER_NAME.matcher(header).matches()
        && !RESERVED.contains(header.toLowerCase(Locale.ROOT));
  }

  /** Leaves out the rest, which may contain secrets. */
  @Override
  public String toString() {
    return "HttpChannelConfig[" + name + "]";
  }
}
