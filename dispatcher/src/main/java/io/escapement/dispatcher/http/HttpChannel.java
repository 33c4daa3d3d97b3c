package io.escapement.dispatcher.http;

import io.escapement.api.Call;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.execution.DetailedChannel;
import io.escapement.dispatcher.http.ChannelSettings.Setting;
import io.escapement.dispatcher.http.ProxyTunnels.TunnelRefusedException;
import io.escapement.dispatcher.http.PublicAddressResolver.AddressRule;
import io.escapement.dispatcher.http.PublicAddressResolver.ForbiddenAddressException;
import io.escapement.ledger.Contract;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.jspecify.annotations.Nullable;

/**
 * Calls an HTTP endpoint with the event's data as the body. docs/reference/channels.md lists what
 * each response means.
 */
public final class HttpChannel implements DetailedChannel {

  private static final String DEFAULT_CONTENT_TYPE = "application/octet-stream";

  private final HttpChannelConfig config;
  private final HttpTransport calls;

  /** Has its own pool: a connection to a private address must not serve a recipient's URL. */
  private final @Nullable HttpTransport queries;

  private HttpChannel(HttpChannelConfig config) {
    this(config, SystemDefaultDnsResolver.INSTANCE, PublicAddressResolver::isPublic);
  }

  HttpChannel(HttpChannelConfig config, DnsResolver names, AddressRule rule) {
    this.config = config;
    this.calls = new HttpTransport(config, config.url(), names, rule);
    this.queries =
        config.queryUrl() == null
            ? null
            : new HttpTransport(config, config.queryUrl(), names, rule);
  }

  /**
   * Reads the channels of a directory, one file each; secrets come from environment variables.
   *
   * @throws io.escapement.dispatcher.DispatcherException if a file is wrong
   */
  public static List<HttpChannel> load(Path directory) {
    return HttpChannelFiles.read(directory, System::getenv).stream().map(HttpChannel::new).toList();
  }

  /**
   * Creates a channel from settings with the keys of such a file.
   *
   * @param origin where the settings are from, for messages
   */
  public static HttpChannel of(String origin, String name, Map<String, String> settings) {
    ChannelSettings all = new ChannelSettings(origin);
    // In this order, the spelling of an environment variable comes last and wins.
    new TreeMap<>(settings).forEach((key, value) -> all.put(key, Setting.of(value)));
    return new HttpChannel(HttpChannelConfig.read(name, all));
  }

  @Override
  public String name() {
    return config.name();
  }

  @Override
  public boolean canQuery() {
    return config.queryUrl() != null;
  }

  @Override
  public String destination(Call call) {
    if (!config.url().isAddress()) {
      return "";
    }
    try {
      URI uri = config.url().uri(call);
      return uri.getScheme() + "://" + uri.getRawAuthority();
    } catch (IllegalArgumentException e) {
      return "an invalid address";
    }
  }

  /** For callers that don't know the contract. */
  @Override
  public SendResult send(Call call) {
    return send(call, keepsConnections(true)).result();
  }

  /**
   * A server may close an idle connection just as a request is written. That parks an {@code
   * OPAQUE} task, so such calls keep no connection.
   */
  @Override
  public Report<SendResult> sendDetailed(Call call, Contract contract) {
    return send(call, keepsConnections(contract != Contract.OPAQUE));
  }

  private boolean keepsConnections(boolean byDefault) {
    return Objects.requireNonNullElse(config.reuseConnections(), byDefault);
  }

  private Report<SendResult> send(Call call, boolean keepConnection) {
    URI uri;
    try {
      uri = config.url().uri(call);
    } catch (IllegalArgumentException e) {
      return new Report<>(new SendResult.Rejected(String.valueOf(e.getMessage())));
    }
    byte[] body = call.task().data();
    HttpUriRequestBase request = request(config.method(), uri, call);
    request.addHeader("Content-Type", contentType(call));
    if (!config.signingSecrets().isEmpty()) {
      WebhookSignature.headers(config.signingSecrets(), call.task(), body)
          .forEach(request::addHeader);
    }
    request.setEntity(new ByteArrayEntity(body, null));
    String host = request.getAuthority().getHostName();
    Exchange exchange = calls.exchange(request, call.timeout(), keepConnection);
    Duration retryAfter = retryAfter(exchange, call);
    return switch (exchange) {
      case Exchange.Answer answer -> config.responses().ofCall(answer, retryAfter);
      case Exchange.NotSent notSent ->
          new Report<>(
              notSent.why() instanceof ForbiddenAddressException
                  ? new SendResult.Rejected(String.valueOf(notSent.why().getMessage()))
                  : new SendResult.Refused(
                      "no connection: " + ChannelTls.advice(notSent.why()) + cause(notSent),
                      retryAfter));
      case Exchange.TimedOut late ->
          new Report<>(
              new SendResult.Timeout("no answer from " + host + " within " + call.timeout()));
      case Exchange.Broken broken -> new Report<>(broken(host, broken.why()));
    };
  }

  private static String cause(Exchange.NotSent notSent) {
    IOException why = notSent.why();
    return String.valueOf(why instanceof TunnelRefusedException ? why.getMessage() : why);
  }

  /**
   * A refused certificate does not prove that the call was not accepted, because a server can ask
   * for the certificate after it has read the request.
   */
  private static SendResult broken(String host, IOException why) {
    return ChannelTls.isCertificateRefusal(why)
        ? new SendResult.Unauthorized(
            host + " refused the client certificate; check tls.certificate: " + why, false, null)
        : new SendResult.IoError(host + ": " + why);
  }

  @Override
  public QueryResult query(Call call) {
    return queryDetailed(call).result();
  }

  @Override
  public Report<QueryResult> queryDetailed(Call call) {
    if (config.queryUrl() == null || queries == null) {
      return new Report<>(new QueryResult.Failed("channel " + name() + " has no query.url"));
    }
    URI uri;
    try {
      uri = config.queryUrl().uri(call);
    } catch (IllegalArgumentException e) {
      return new Report<>(new QueryResult.Failed(String.valueOf(e.getMessage())));
    }
    Exchange exchange =
        queries.exchange(request("GET", uri, call), call.timeout(), keepsConnections(true));
    Duration retryAfter = retryAfter(exchange, call);
    return exchange instanceof Exchange.Answer answer
        ? config.responses().ofQuery(answer, retryAfter)
        : new Report<>(new QueryResult.Failed("no answer: " + exchange), null, retryAfter);
  }

  @Override
  public void close() {
    calls.close();
    if (queries != null) {
      queries.close();
    }
  }

  private static @Nullable Duration retryAfter(Exchange exchange, Call call) {
    if (exchange instanceof Exchange.Answer answer) {
      return RetryAfter.of(answer.head(), call.task().claimedAt());
    }
    return exchange instanceof Exchange.NotSent notSent
            && notSent.why() instanceof TunnelRefusedException refused
        ? RetryAfter.of(refused.response, call.task().claimedAt())
        : null;
  }

  private HttpUriRequestBase request(String method, URI uri, Call call) {
    HttpUriRequestBase request = new HttpUriRequestBase(method, uri);
    config.headers().forEach((name, value) -> request.addHeader(name, encode(value.fill(call))));
    if (config.keyHeader() != null) {
      request.addHeader(config.keyHeader(), call.task().idempotencyKey());
    }
    W3CTraceContextPropagator.getInstance()
        .inject(Context.current(), request, (any, name, value) -> request.setHeader(name, value));
    return request;
  }

  private String contentType(Call call) {
    String type =
        config.contentType() == null ? call.task().dataContentType() : config.contentType();
    return type == null ? DEFAULT_CONTENT_TYPE : encode(type);
  }

  /**
   * Percent-encodes everything but printable ASCII, so that a value can't inject another header.
   * The HTTP binding of CloudEvents 1.0 does the same (section 3.1.3.2).
   */
  private static String encode(String value) {
    StringBuilder encoded = new StringBuilder();
    for (byte one : value.getBytes(StandardCharsets.UTF_8)) {
      if (one >= ' ' && one <= '~') {
        encoded.append((char) one);
      } else {
        encoded.append(String.format(Locale.ROOT, "%%%02X", one));
      }
    }
    return encoded.toString();
  }
}
