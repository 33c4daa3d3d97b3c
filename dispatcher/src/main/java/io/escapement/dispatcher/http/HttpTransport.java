package io.escapement.dispatcher.http;

import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.ChainElement;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.routing.DefaultProxyRoutePlanner;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.io.DetachedSocketFactory;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends HTTP/1.1 requests over pooled connections. If one fails, the result shows whether some of
 * it may have been written. Never sends a request twice, and uses no redirects or cookies, and none
 * of the JVM's proxies.
 */
final class HttpTransport implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

  /** An attribute of the request's context, set before anything is written. */
  private static final String WRITING = "escapement.writing";

  private static final TimeValue KEEP_ALIVE = TimeValue.ofSeconds(30);

  private final CloseableHttpClient client;
  private final Duration connectTimeout;
  private final int responseLimit;

  /** The proxy, if it gets the requests themselves instead of opening tunnels for them. */
  private final @Nullable ProxyServer forwarder;

  /** Creates a client with its own pool, for one of a channel's URLs. */
  @SuppressWarnings("deprecation") // evictExpiredConnections lets the server choose the idle time.
  HttpTransport(
      HttpChannelConfig config,
      Template url,
      DnsResolver names,
      PublicAddressResolver.AddressRule rule) {
    this.connectTimeout = config.connectTimeout();
    this.responseLimit = config.responseLimit();
    ProxyServer proxy = config.proxy();
    this.forwarder = proxy != null && proxy.forwards(url) ? proxy : null;
    // The recipient chooses the host, and could name one in our own network.
    boolean guarded = url.isAddress() && !config.allowPrivate();
    DnsResolver resolver = guarded ? new PublicAddressResolver(names, rule) : names;
    // A plain Socket would use the JVM's SOCKS proxy.
    DetachedSocketFactory sockets = socks -> new Socket(Proxy.NO_PROXY);
    if (proxy != null && forwarder == null) {
      ProxyTunnels tunnels = new ProxyTunnels(proxy, names);
      sockets = tunnels;
      resolver = guarded ? resolver : tunnels.resolvedByProxy();
    }
    this.client =
        HttpClients.custom()
            .setConnectionManager(ConnectionPools.create(resolver, sockets, config.tls()))
            // The default planner would use the JVM's HTTP proxy.
            .setRoutePlanner(
                forwarder == null
                    ? new DefaultRoutePlanner(null)
                    : new DefaultProxyRoutePlanner(forwarder.host()))
            .evictIdleConnections(KEEP_ALIVE)
            .disableAutomaticRetries()
            .disableRedirectHandling()
            .disableCookieManagement()
            .disableContentCompression()
            .disableAuthCaching()
            // Otherwise a connection with a client certificate would never be reused.
            .disableConnectionState()
            .setUserAgent("Escapement")
            // Runs after the connection, its tunnel and its TLS handshake, before anything is
            // written.
            .addExecInterceptorBefore(
                ChainElement.MAIN_TRANSPORT.name(),
                WRITING,
                (request, scope, chain) -> {
                  scope.clientContext.setAttribute(WRITING, true);
                  return chain.proceed(request, scope);
                })
            .build();
  }

  /**
   * Sends a request and reads its response.
   *
   * @param keepConnection whether a later request may use the same connection
   */
  Exchange exchange(HttpUriRequestBase request, Duration timeout, boolean keepConnection) {
    request.setConfig(requestConfig(timeout));
    if (!keepConnection) {
      request.setHeader("Connection", "close");
    }
    if (forwarder != null && forwarder.authorization() != null) {
      request.setHeader("Proxy-Authorization", forwarder.authorization());
    }
    HttpClientContext context = HttpClientContext.create();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    // On its own thread, because closing a connection can block.
    var _ =
        ended
            .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
            .exceptionallyAsync(
                late -> {
                  request.cancel();
                  return null;
                },
                Thread::startVirtualThread);
    try {
      return answer(client.executeOpen(null, request, context), request);
    } catch (IOException e) {
      if (context.getAttribute(WRITING) == null) {
        return new Exchange.NotSent(e);
      }
      return request.isCancelled() || e instanceof SocketTimeoutException
          ? new Exchange.TimedOut()
          : new Exchange.Broken(e);
    } finally {
      ended.complete(null);
    }
  }

  /** The connection may take at most half of the time, to leave some for the response. */
  @SuppressWarnings("deprecation") // ConnectionConfig's is the same for all calls.
  private RequestConfig requestConfig(Duration timeout) {
    Duration half = timeout.dividedBy(2);
    Duration connect = half.compareTo(connectTimeout) < 0 ? half : connectTimeout;
    return RequestConfig.custom()
        .setConnectTimeout(Timeout.of(connect))
        .setResponseTimeout(Timeout.of(timeout))
        .setAuthenticationEnabled(false)
        .setProtocolUpgradeEnabled(false)
        .build();
  }

  /** Reads the body up to the limit. If it is longer, the connection is closed. */
  private Exchange.Answer answer(ClassicHttpResponse response, HttpUriRequestBase request) {
    byte[] body = {};
    String incomplete = "the body broke off";
    try (response) {
      if (response.getEntity() != null) {
        body = response.getEntity().getContent().readNBytes(responseLimit + 1);
      }
      incomplete = null;
      if (body.length > responseLimit) {
        body = Arrays.copyOf(body, responseLimit);
        incomplete = "the body is longer than response-limit-bytes = " + responseLimit;
        request.cancel();
      }
    } catch (IOException e) {
      LOG.debug("a response was truncated after its status", e);
    }
    return new Exchange.Answer(response, body, incomplete, forwarder != null);
  }

  @Override
  public void close() {
    client.close(CloseMode.IMMEDIATE);
  }
}
