package io.escapement.dispatcher.http;

import static io.escapement.dispatcher.http.HttpChannelFixture.call;
import static io.escapement.dispatcher.http.HttpChannelFixture.loopback;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import io.escapement.api.Call;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.http.TestProvider.Received;
import io.escapement.embedded.stub.StubProvider;
import io.escapement.ledger.Contract;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes, the signatures and the connection of a request. */
class HttpChannelRequestTest {

  private static final String OLD = secret('o');
  private static final String NEW = secret('n');
  private static final String JSON = "{\"amount\": 12500000.50, \"to\":\"Jürgen\"}\n";

  @TempDir Path directory;
  @AutoClose private final TestProvider provider = new TestProvider();

  @Test
  void theBodyAndItsTypeArriveUnchangedAndNothingIsCalledJson() {
    byte[] binary = {0, -1, -2, '\r', '\n'};
    String type = "Application/vnd.Acme+XML;charset=\"ISO-8859-1\"; v=2";
    try (HttpChannel channel = channel("")) {
      channel.send(now(type, binary));
      channel.send(now(null, binary));
      channel.send(now(null, new byte[0]));
    }
    assertThat(provider.received)
        .extracting(Received::body)
        .containsExactly(binary, binary, new byte[0]);
    assertThat(provider.received)
        .extracting(one -> one.header("Content-Type"))
        .containsExactly(type, "application/octet-stream", "application/octet-stream");
  }

  @ParameterizedTest
  @CsvSource({"' '", "','", "' , '"})
  void theOfficialLibraryVerifiesACallWithEitherSecret(String separator) throws Exception {
    try (HttpChannel channel = channel("signing-secret = " + NEW + separator + OLD)) {
      channel.send(now("application/json", JSON.getBytes(UTF_8)));
    }
    Received call = provider.received.getFirst();
    assertThat(call.header("webhook-signature")).matches("v1,\\S+ v1,\\S+");
    Map<String, List<String>> headers = new HashMap<>();
    call.headers().forEach((name, it) -> headers.put(name.toLowerCase(Locale.ROOT), List.of(it)));
    String body = new String(call.body(), UTF_8);
    new Webhook(NEW).verify(body, headers);
    new Webhook(OLD).verify(body, headers);
    assertThatThrownBy(() -> new Webhook(secret('x')).verify(body, headers))
        .isInstanceOf(WebhookVerificationException.class);
  }

  @Test
  void theStubProviderAcceptsEitherPlaceOfItsSecret() {
    try (StubProvider stub = StubProvider.start(new StubProvider.Config("127.0.0.1", 0, OLD))) {
      Map<String, Class<? extends SendResult>> results =
          Map.of(
              NEW + " " + OLD, SendResult.Accepted.class,
              OLD + " " + NEW, SendResult.Accepted.class,
              NEW + " " + secret('x'), SendResult.Unauthorized.class);
      results.forEach(
          (secrets, result) -> {
            String file = "url = " + stub.url() + "/messages\nsigning-secret = " + secrets;
            try (HttpChannel channel = HttpChannelFixture.channel(directory, file)) {
              assertThat(channel.send(now(null, JSON.getBytes(UTF_8)))).isInstanceOf(result);
            }
          });
    }
  }

  /** The provider closes a connection when its second request comes, as at its idle limit. */
  @ParameterizedTest
  @CsvSource({
    "OPAQUE, '', Accepted",
    "OPAQUE, reuse-connections = true, IoError",
    "IDEMPOTENT, '', IoError",
    "QUERYABLE, '', IoError",
    "IDEMPOTENT, reuse-connections = false, Accepted"
  })
  void onlyAReusedConnectionMeetsTheIdleLimit(Contract contract, String key, String second) {
    Set<Socket> used = ConcurrentHashMap.newKeySet();
    provider.respond(one -> used.add(one.connection()) ? TestProvider.response(202, "") : "");
    try (HttpChannel channel = channel(key)) {
      assertThat(channel.sendDetailed(call(), contract).result())
          .isInstanceOf(SendResult.Accepted.class);
      assertThat(channel.sendDetailed(call(), contract).result().getClass().getSimpleName())
          .isEqualTo(second);
    }
  }

  @Test
  void aHostMayHaveAnUnderscoreAndIsGuardedLikeAnyOther() {
    String host = "mail_service:" + provider.port();
    String url = "HTTP://" + host + "/a_b";
    try (HttpChannel fixed =
            HttpChannelFixture.channel(directory, "url = " + url, loopback("mail_service"));
        HttpChannel guarded =
            HttpChannelFixture.channel(directory, "url = {address}", loopback("mail_service"))) {
      assertThat(fixed.send(call())).isInstanceOf(SendResult.Accepted.class);
      assertThat(guarded.send(call(url)))
          .isInstanceOfSatisfying(
              SendResult.Rejected.class, no -> assertThat(no.why()).contains("not public"));
      assertThat(guarded.send(call("http://u@" + host)))
          .isInstanceOfSatisfying(
              SendResult.Rejected.class, no -> assertThat(no.why()).contains("no user name"));
    }
    assertThat(provider.received).hasSize(1);
    assertThat(provider.received.getFirst().line()).isEqualTo("POST /a_b");
    assertThat(provider.received.getFirst().header("Host")).isEqualTo(host);
  }

  private HttpChannel channel(String more) {
    return HttpChannelFixture.channel(directory, "url = " + provider.url() + "\n" + more);
  }

  private static Call now(@Nullable String contentType, byte[] data) {
    return call(null, contentType, data, Instant.now(), Duration.ofMinutes(1));
  }

  private static String secret(char filler) {
    return "whsec_"
        + Base64.getEncoder().encodeToString(String.valueOf(filler).repeat(32).getBytes(UTF_8));
  }
}
