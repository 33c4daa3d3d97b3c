package io.escapement.dispatcher.http;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Socket;
import java.net.SocketException;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SchemePortResolver;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.io.DefaultHttpClientConnectionOperator;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.io.DetachedSocketFactory;
import org.apache.hc.client5.http.io.HttpClientConnectionManager;
import org.apache.hc.client5.http.io.HttpClientConnectionOperator;
import org.apache.hc.client5.http.io.ManagedHttpClientConnection;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.config.RegistryBuilder;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.pool.PoolConcurrencyPolicy;
import org.apache.hc.core5.pool.PoolReusePolicy;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/** Creates the connection pool of a transport. */
final class ConnectionPools {

  /** For the head of a response. */
  static final Http1Config LIMITS =
      Http1Config.custom().setMaxLineLength(64 * 1024).setMaxHeaderCount(200).build();

  private ConnectionPools() {}

  /**
   * Creates a pool.
   *
   * @param resolver the only source of addresses to connect to
   */
  static HttpClientConnectionManager create(
      DnsResolver resolver, DetachedSocketFactory sockets, TlsSocketStrategy tls) {
    // The builder, because the manager's constructors differ between the versions that Spring Boot
    // may choose.
    PoolingHttpClientConnectionManagerBuilder builder =
        new PoolingHttpClientConnectionManagerBuilder() {
          @Override
          protected HttpClientConnectionOperator createConnectionOperator(
              SchemePortResolver ports, DnsResolver dns, TlsSocketStrategy https) {
            return new DefaultHttpClientConnectionOperator(
                sockets,
                ports,
                dns,
                RegistryBuilder.<TlsSocketStrategy>create().register("https", https).build());
          }
        };
    return builder
        .setDnsResolver(resolver)
        .setTlsSocketStrategy(tls)
        .setPoolConcurrencyPolicy(PoolConcurrencyPolicy.STRICT)
        .setConnPoolPolicy(PoolReusePolicy.LIFO)
        .setConnectionFactory(_ -> new EarlyAnswerConnection(LIMITS))
        // Without a limit, because the dispatcher limits the calls.
        .setMaxConnTotal(Integer.MAX_VALUE)
        .setMaxConnPerRoute(Integer.MAX_VALUE)
        // Checked before each use, because a call on a connection that the server has closed has an
        // unknown outcome.
        .setDefaultConnectionConfig(
            ConnectionConfig.custom()
                .setValidateAfterInactivity(TimeValue.ZERO_MILLISECONDS)
                .build())
        .build();
  }

  /**
   * Reads the response of a server that closes the connection before it has read the whole request,
   * as some do if the request is too large. It does not extend the client's own connection, which
   * is final in the version of Spring Boot 3.5.
   */
  private static final class EarlyAnswerConnection extends DefaultBHttpClientConnection
      implements ManagedHttpClientConnection {
    private volatile boolean broken;
    private volatile boolean closed;
    private volatile @Nullable Socket socket;
    private volatile @Nullable Thread sender;
    private volatile Timeout timeoutInUse = Timeout.DISABLED;

    EarlyAnswerConnection(Http1Config limits) {
      super(limits);
    }

    @Override
    public void bind(Socket plain) throws IOException {
      super.bind(plain);
      bound(plain);
    }

    @Override
    public void bind(SSLSocket secure, Socket plain) throws IOException {
      super.bind(secure, plain);
      bound(secure);
    }

    /** A call may be cancelled while it connects. */
    private void bound(Socket next) throws IOException {
      if (closed) {
        super.close(CloseMode.IMMEDIATE);
        throw new InterruptedIOException("the call was cancelled");
      }
      socket = next;
      timeoutInUse = Timeout.ofMilliseconds(next.getSoTimeout());
    }

    @Override
    public @Nullable Socket getSocket() {
      return isOpen() ? socket : null;
    }

    @Override
    public void setSocketTimeout(Timeout timeout) {
      super.setSocketTimeout(timeout);
      timeoutInUse = timeout;
    }

    @Override
    public void passivate() {
      super.setSocketTimeout(Timeout.DISABLED);
    }

    @Override
    public void activate() {
      super.setSocketTimeout(timeoutInUse);
    }

    @Override
    public void close() throws IOException {
      closed = true;
      super.close();
    }

    @Override
    public void close(CloseMode mode) {
      // The superclass closes after a failed write, before the response is read. A cancellation
      // comes from another thread.
      if (!Thread.currentThread().equals(sender)) {
        closed = true;
        super.close(mode);
      }
    }

    @Override
    public void sendRequestEntity(ClassicHttpRequest request) throws HttpException, IOException {
      sender = Thread.currentThread();
      try {
        super.sendRequestEntity(request);
      } catch (SocketException e) {
        broken = true;
      } finally {
        sender = null;
      }
    }

    @Override
    public void flush() throws IOException {
      if (!broken) {
        super.flush();
      }
    }

    @Override
    public boolean isConsistent() {
      return !broken && super.isConsistent();
    }
  }
}
