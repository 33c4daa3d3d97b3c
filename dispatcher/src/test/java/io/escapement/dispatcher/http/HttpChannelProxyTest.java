package io.escapement.dispatcher.http;

import static io.escapement.dispatcher.http.HttpChannelFixture.call;
import static io.escapement.dispatcher.http.HttpChannelFixture.loopback;
import static io.escapement.dispatcher.http.TestProvider.response;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.http.TestProvider.Received;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls through a proxy. Whatever the proxy is asked for, its tunnels lead to the test's provider.
 * All addresses are loopback; one counts as public if it carries the label {@link #PUBLIC}.
 */
@Tag("long")
class HttpChannelProxyTest {

  private static final String HOST = "api.test";
  private static final String FORWARD = "proxy.tunnel = false\n";
  private static final String PUBLIC = "public";
  private static final TestCertificate CA = TestCertificate.root("ca");
  private static final TestCertificate SERVER = CA.issue(HOST);

  @TempDir Path directory;
  @AutoClose private final TestProvider proxy = new TestProvider();
  @AutoClose private final TestProvider plain = new TestProvider();
  @AutoClose private TestProvider provider;
  private String target;
  private String trust;

  @BeforeEach
  void start() throws Exception {
    provider = SERVER.serve("TLSv1.3", null);
    target = HOST + ":" + provider.port();
    Path ca = Files.writeString(directory.resolve("ca"), TestCertificate.pem(CA.certificate()));
    trust = "tls.ca = " + ca + "\n";
    tunnelTo(provider);
  }

  @Test
  void theProxyResolvesAFixedHostAndKeepsItsCredentialsToItself() {
    try (HttpChannel channel = secure("proxy.user = anna\nproxy.password = p:ä ss")) {
      assertThat(channel.send(call())).isInstanceOf(SendResult.Accepted.class);
      assertThat(channel.send(call())).isInstanceOf(SendResult.Accepted.class);
    }
    assertThat(proxy.received).extracting(Received::line).containsExactly("CONNECT " + target);
    assertThat(proxy.received.getFirst().header("Proxy-Authorization"))
        .isEqualTo(basic("anna:p:ä ss"));
    assertThat(proxy.received.getFirst().header("Idempotency-Key")).isNull();
    assertThat(provider.received.getFirst().line()).isEqualTo("POST /hook");
    assertThat(provider.received.getFirst().header("Proxy-Authorization")).isNull();
  }

  @Test
  void credentialsMayBeInTheUrlOfTheProxy() {
    String file =
        "url = https://%s\n%sproxy.url = http://anna:a%%40b+c@127.0.0.1:%d/"
            .formatted(target, trust, proxy.port());
    try (HttpChannel channel = HttpChannelFixture.channel(directory, file, loopback())) {
      channel.send(call());
    }
    assertThat(proxy.received.getFirst().header("Proxy-Authorization"))
        .isEqualTo(basic("anna:a@b+c"));
  }

  @Test
  void aTunnelThatTheProxyRefusesWasNotSentWhateverItsStatusMeansForTheProvider() {
    try (HttpChannel channel =
        secure(
            "replay = 409\nrejected = 404\nproxy.user = anna\nproxy.password = s3cret\n"
                + "query.not-found = 404\nquery.url = https://"
                + target)) {
      for (int status : List.of(302, 403, 404, 407, 409, 502, 503, 504)) {
        proxy.respond(status, "no", "Retry-After: 9");
        assertThat(channel.send(call()))
            .isInstanceOfSatisfying(
                SendResult.Refused.class,
                refused -> {
                  assertThat(refused.why())
                      .contains("answered CONNECT " + target + " with HTTP " + status)
                      .doesNotContain("s3cret", basic("anna:s3cret"));
                  assertThat(refused.retryAfter()).isEqualTo(Duration.ofSeconds(9));
                });
        assertThat(channel.query(call())).isInstanceOf(QueryResult.Failed.class);
      }
    }
    assertThat(proxy.received).hasSize(16).allMatch(one -> one.line().startsWith("CONNECT "));
    assertThat(provider.connections()).isZero();
  }

  @Test
  void aProxyThatIsBrokenSilentOrGoneGotNoRequestAndIsNotBypassed() throws IOException {
    try (HttpChannel channel = channel("https://" + target, "", loopback("proxy.test", HOST));
        HttpChannel forwarded = channel(plain.url(), FORWARD, loopback("proxy.test"))) {
      for (String response : List.of("", "SSH-2.0\r\n\r\n", "HTTP/1.1 200", response(200, ""))) {
        proxy.respond(request -> response);
        assertThat(channel.send(call(null, "x", Duration.ofMillis(400))))
            .as(response)
            .isInstanceOf(SendResult.Refused.class);
      }
      proxy.close();
      assertThat(channel.send(call()))
          .isInstanceOfSatisfying(
              SendResult.Refused.class, no -> assertThat(no.why()).contains("proxy.test"));
      assertThat(forwarded.send(call())).isInstanceOf(SendResult.Refused.class);
    }
    assertThat(provider.connections()).isZero();
    assertThat(plain.connections()).isZero();
  }

  @Test
  void tlsIsVerifiedInsideTheTunnel() throws Exception {
    for (TestCertificate wrong :
        List.of(CA.issue("proxy.test"), TestCertificate.root("other").issue(HOST))) {
      try (TestProvider impostor = wrong.serve("TLSv1.3", null);
          HttpChannel fixed = secure("");
          HttpChannel guarded = channel("{address}", "", names(1))) {
        tunnelTo(impostor);
        assertThat(fixed.send(call())).isInstanceOf(SendResult.Refused.class);
        assertThat(guarded.send(call("https://" + target))).isInstanceOf(SendResult.Refused.class);
        assertThat(impostor.connections()).isEqualTo(2);
        assertThat(impostor.received).isEmpty();
      }
    }
  }

  @Test
  void insideATunnelAStatusIsTheProvidersAndABreakIsUncertain() {
    try (HttpChannel channel = secure("refused = 502")) {
      provider.respond(502, "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.Refused.class);
      provider.respond(request -> "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.IoError.class);
    }
    assertThat(provider.received).hasSize(2);
  }

  @Test
  void aCallWithoutTlsCanBeForwardedAndNoServerErrorIsCertainThen() {
    String url = "http://mail_service:" + plain.port() + "/hook";
    String lists =
        "refused = 429,502,503\nrejected = 504\nreplay = 500\nquery.not-found = 404,502\n"
            + "proxy.user = anna\nquery.url = "
            + url;
    try (HttpChannel channel = channel(url, FORWARD + lists, loopback("proxy.test"))) {
      proxy.respond(202, "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.Accepted.class);
      assertThat(proxy.received.getFirst().line()).isEqualTo("POST " + url);
      assertThat(proxy.received.getFirst().header("Proxy-Authorization")).isEqualTo(basic("anna:"));
      for (int status : List.of(500, 502, 503, 504)) {
        proxy.respond(status, "");
        assertThat(channel.send(call())).isInstanceOf(SendResult.Unclear.class);
        assertThat(channel.query(call())).isInstanceOf(QueryResult.Failed.class);
      }
      proxy.respond(429, "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.Refused.class);
      proxy.respond(407, "");
      assertThat(channel.send(call()))
          .isInstanceOfSatisfying(
              SendResult.Unauthorized.class, no -> assertThat(no.surelyNot()).isFalse());
      proxy.respond(407, "", "Proxy-Authenticate: Basic");
      assertThat(channel.send(call()))
          .isInstanceOfSatisfying(
              SendResult.Unauthorized.class, no -> assertThat(no.surelyNot()).isTrue());
      proxy.respond(request -> "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.IoError.class);
    }
    try (HttpChannel channel = channel(url, lists, names(0))) {
      proxy.respond(404, "");
      assertThat(channel.query(call()))
          .as("a tunnel by default")
          .isInstanceOf(QueryResult.Failed.class);
      tunnelTo(plain);
      plain.respond(502, "");
      assertThat(channel.send(call())).isInstanceOf(SendResult.Refused.class);
      assertThat(plain.received.getFirst().line()).isEqualTo("POST /hook");
      assertThat(plain.received.getFirst().header("Proxy-Authorization")).isNull();
    }
  }

  @Test
  void aPrivateAddressNeverReachesTheProxy() {
    List<String> addresses =
        List.of("https://" + target, "http://" + target, plain.url(), proxy.url());
    try (HttpChannel guarded =
        channel("{address}", FORWARD + "query.url = {address}\nquery.not-found = 404", names(0))) {
      for (String address : addresses) {
        assertThat(guarded.send(call(address)))
            .isInstanceOfSatisfying(
                SendResult.Rejected.class, no -> assertThat(no.why()).contains("not public"));
        assertThat(guarded.query(call(address))).isInstanceOf(QueryResult.Failed.class);
      }
    }
    assertThat(proxy.connections()).isZero();
    try (HttpChannel open = channel("{address}", "allow-private = true", names(0))) {
      assertThat(open.send(call("https://" + target)))
          .as("the control")
          .isInstanceOf(SendResult.Accepted.class);
    }
    assertThat(proxy.received).extracting(Received::line).containsExactly("CONNECT " + target);
  }

  @Test
  void theProxyGetsTheCheckedAddressAndTheProviderItsName() {
    try (HttpChannel guarded =
        channel("{address}", FORWARD + "reuse-connections = false", names(2))) {
      assertThat(guarded.send(call("https://" + target))).isInstanceOf(SendResult.Accepted.class);
      tunnelTo(plain);
      assertThat(guarded.send(call("http://" + target))).isInstanceOf(SendResult.Accepted.class);
      assertThat(guarded.send(call("https://" + target)))
          .as("the name has got a private address")
          .isInstanceOf(SendResult.Rejected.class);
    }
    assertThat(proxy.received)
        .hasSize(2)
        .allSatisfy(
            connect -> {
              assertThat(connect.line()).isEqualTo("CONNECT 127.0.0.1:" + provider.port());
              assertThat(connect.headers().toString()).doesNotContain(HOST);
            });
    assertThat(plain.received.getFirst().header("Host")).isEqualTo(target);
    Received call = provider.received.getFirst();
    assertThat(call.header("Host")).isEqualTo(target);
    ExtendedSSLSession session = (ExtendedSSLSession) ((SSLSocket) call.connection()).getSession();
    assertThat(session.getRequestedServerNames()).containsExactly(new SNIHostName(HOST));
  }

  @Test
  void anIpv6AddressHasBracketsInTheTunnelsTarget() {
    proxy.respond(403, "");
    try (HttpChannel channel = channel("https://[::1]:" + provider.port(), "", names(0))) {
      channel.send(call());
    }
    assertThat(proxy.received.getFirst().line()).isEqualTo("CONNECT [::1]:" + provider.port());
  }

  @Test
  void anInternationalNameReachesTheProxyInAscii() {
    proxy.respond(403, "");
    try (HttpChannel channel = channel("https://xn--bcher-kva.test/", "", names(0))) {
      channel.send(call());
    }
    assertThat(proxy.received.getFirst().line()).isEqualTo("CONNECT xn--bcher-kva.test:443");
  }

  /** Every name is private, except in the first answers for {@link #HOST}. */
  private static DnsResolver names(int publicAnswers) {
    AtomicInteger left = new AtomicInteger(publicAnswers);
    return new InMemoryDnsResolver() {
      @Override
      public InetAddress[] resolve(String host) throws UnknownHostException {
        boolean isPublic = host.equals(HOST) && left.getAndDecrement() > 0;
        return new InetAddress[] {
          InetAddress.getByAddress(isPublic ? PUBLIC : "private", new byte[] {127, 0, 0, 1})
        };
      }
    };
  }

  /** This host does not know the provider's name. */
  private HttpChannel secure(String more) {
    return channel("https://" + target + "/hook", more, loopback("proxy.test"));
  }

  private HttpChannel channel(String url, String more, DnsResolver names) {
    return HttpChannelFixture.channel(
        directory,
        "url = %s\nproxy.url = proxy.test:%d\nconnect-timeout-ms = 30000\n%s%s"
            .formatted(url, proxy.port(), trust, more),
        names,
        address -> address.getHostName().equals(PUBLIC));
  }

  private void tunnelTo(TestProvider end) {
    proxy.respond(
        connect -> {
          Socket client = connect.connection();
          try (Socket server = new Socket(InetAddress.getLoopbackAddress(), end.port())) {
            client.getOutputStream().write("HTTP/1.0 200 Established\r\n\r\n".getBytes(UTF_8));
            Thread.startVirtualThread(() -> copy(client, server));
            copy(server, client);
          } catch (IOException e) {
            // The client sees a closed connection.
          }
          return "";
        });
  }

  private static void copy(Socket from, Socket to) {
    try (OutputStream out = to.getOutputStream()) {
      from.getInputStream().transferTo(out);
    } catch (IOException e) {
      // One side has closed the tunnel.
    }
  }

  private static String basic(String credentials) {
    return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
  }
}
