package io.escapement.dispatcher.http;

import java.io.IOException;
import java.net.IDN;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.io.DetachedSocketFactory;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;
import org.jspecify.annotations.Nullable;

/**
 * Creates sockets that connect through a proxy, with {@code CONNECT} (RFC 9110, section 9.3.6).
 *
 * <p>The HTTP client sees a direct connection. So the tunnel goes to the address that its resolver
 * has checked, TLS and {@code Host} keep the URL's name, and every failure here comes before the
 * request. The client's own tunnels send the name to the proxy, and return the proxy's refusal as
 * if the provider had sent it.
 */
final class ProxyTunnels implements DetachedSocketFactory {

  /** The proxy has answered {@code CONNECT} with another status than 2xx. */
  static final class TunnelRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    final transient HttpResponse response;

    TunnelRefusedException(ProxyServer proxy, String target, HttpResponse response) {
      super(
          "%s answered CONNECT %s with HTTP %d%s"
              .formatted(
                  proxy,
                  target,
                  response.getCode(),
                  response.getCode() == 407 ? "; check proxy.user and proxy.password" : ""));
      this.response = response;
    }
  }

  private static final int BUFFER_BYTES = 1024;

  private final ProxyServer proxy;
  private final DnsResolver names;

  /** Which of the proxy's addresses is used: the next one after a failed connection. */
  private final AtomicInteger turn = new AtomicInteger();

  /**
   * Creates the tunnels of one proxy.
   *
   * @param names finds the proxy, whose address may be private
   */
  ProxyTunnels(ProxyServer proxy, DnsResolver names) {
    this.proxy = proxy;
    this.names = names;
  }

  /** Leaves a target's name to the proxy, because this host may not know external names. */
  DnsResolver resolvedByProxy() {
    return new DnsResolver() {
      @Override
      public List<InetSocketAddress> resolve(String host, int port) {
        return List.of(InetSocketAddress.createUnresolved(host, port));
      }

      @Override
      public InetAddress[] resolve(String host) throws UnknownHostException {
        throw new UnknownHostException(host + " is resolved by " + proxy);
      }

      @Override
      public String resolveCanonicalHostname(String host) {
        return host;
      }
    };
  }

  @Override
  public Socket create(@Nullable Proxy socks) {
    return new TunnelSocket();
  }

  private final class TunnelSocket extends Socket {

    TunnelSocket() {
      super(Proxy.NO_PROXY);
    }

    @Override
    public void connect(SocketAddress endpoint, int timeoutMillis) throws IOException {
      String target = authority((InetSocketAddress) endpoint);
      HttpResponse response;
      try {
        connectToProxy(timeoutMillis);
        int readTimeout = getSoTimeout();
        setSoTimeout(timeoutMillis);
        response = requestTunnel(target);
        setSoTimeout(readTimeout);
      } catch (IOException | HttpException e) {
        throw new IOException(proxy + " opened no tunnel to " + target + ": " + e, e);
      }
      if (response.getCode() / 100 != 2) {
        throw new TunnelRefusedException(proxy, target, response);
      }
    }

    private void connectToProxy(int timeoutMillis) throws IOException {
      List<InetSocketAddress> addresses =
          names.resolve(proxy.host().getHostName(), proxy.host().getPort());
      int current = turn.get();
      try {
        super.connect(addresses.get(Math.floorMod(current, addresses.size())), timeoutMillis);
      } catch (IOException e) {
        turn.compareAndSet(current, current + 1);
        throw e;
      }
    }

    /** The buffer can't swallow data from the target, which sends nothing before we write to it. */
    private HttpResponse requestTunnel(String target) throws IOException, HttpException {
      String request = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
      if (proxy.authorization() != null) {
        request += "Proxy-Authorization: " + proxy.authorization() + "\r\n";
      }
      getOutputStream()
          .write((request + "User-Agent: Escapement\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      HttpResponse response =
          new DefaultHttpResponseParser(ConnectionPools.LIMITS)
              .parse(
                  new SessionInputBufferImpl(
                      BUFFER_BYTES, ConnectionPools.LIMITS.getMaxLineLength()),
                  getInputStream());
      if (response == null) {
        throw new IOException("it closed the connection");
      }
      return response;
    }
  }

  /** The HTTP client has decoded a name like xn--bcher-kva. */
  private static String ascii(String host) {
    return host.chars().allMatch(c -> c < 128) ? host : IDN.toASCII(host, IDN.ALLOW_UNASSIGNED);
  }

  private static String authority(InetSocketAddress target) {
    String host =
        target.isUnresolved()
            ? ascii(target.getHostString())
            : target.getAddress().getHostAddress();
    boolean needsBrackets = host.contains(":") && !host.startsWith("[");
    return (needsBrackets ? "[" + host + "]" : host) + ":" + target.getPort();
  }
}
