package io.escapement.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.config.ConfigException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

/** The keys of a channel file, as properties, lists and environment variables. */
class ChannelPropertiesTest {

  private static final String CHAT = "escapement.channels.chat.";

  @Test
  void aCallHasTheProxyTheSecretsAndTheBodyRuleOfItsProperties() throws Exception {
    List<Headers> received = new CopyOnWriteArrayList<>();
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          received.add(exchange.getRequestHeaders());
          String body = received.size() == 1 ? "{\"error\":\"busy\"}" : "{\"ok\":true,\"id\":7}";
          exchange.sendResponseHeaders(200, body.length());
          exchange.getResponseBody().write(body.getBytes(UTF_8));
          exchange.close();
        });
    proxy.start();
    String address = "127.0.0.1:" + proxy.getAddress().getPort();
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty(CHAT + "url", "http://" + address + "/send")
            .withProperty(CHAT + "method", "post")
            .withProperty(CHAT + "proxy.url", address)
            .withProperty(CHAT + "proxy.tunnel", "false")
            .withProperty(CHAT + "proxy.user", "a")
            .withProperty(CHAT + "reuseConnections", "FALSE")
            .withProperty(CHAT + "message-id-field", "/overridden")
            .withProperty(CHAT + "body.accepted", "/ok=true")
            .withProperty(CHAT + "body.refused[0]", "/error=ratelimited")
            .withProperty(CHAT + "body.refused[1]", "/error=busy")
            .withProperty(CHAT + "signing-secret[0]", "A".repeat(32))
            .withProperty(CHAT + "signing-secret[1]", "B".repeat(32));
    environment
        .getPropertySources()
        .addFirst(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of(
                    "ESCAPEMENT_CHANNELS_CHAT_PROXY_PASSWORD", "b",
                    "ESCAPEMENT_CHANNELS_CHAT_MESSAGE_ID_FIELD", "/id")));
    try (Channel chat = new ChannelProperties(environment).openHttp().getFirst()) {
      assertThat(chat.send(call())).isInstanceOf(SendResult.Refused.class);
      assertThat(chat.send(call())).isEqualTo(new SendResult.Accepted("7"));
    } finally {
      proxy.stop(0);
    }
    assertThat(received.getFirst().getFirst("Proxy-Authorization")).isEqualTo("Basic YTpi");
    assertThat(received.getFirst().getFirst("Connection")).isEqualTo("close");
    assertThat(received.getFirst().getFirst("webhook-signature")).matches("v1,\\S+ v1,\\S+");
  }

  @Test
  void aMissingCertificateIsNamedWithItsProperty(@TempDir Path directory) {
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty(CHAT + "url", "{address}")
            .withProperty(CHAT + "tls.ca", directory.resolve("ca.crt").toString());
    assertThatThrownBy(() -> new ChannelProperties(environment).openHttp())
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("escapement.channels.chat: tls.ca: the file ");
  }

  @Test
  void aVariableOverridesATimeAndAContractAloneIsNoHttpChannel() {
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty(CHAT + "contract", "idempotent")
            .withProperty(CHAT + "key-retention", "1d");
    environment
        .getPropertySources()
        .addFirst(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of("ESCAPEMENT_CHANNELS_CHAT_KEY_RETENTION", "2h")));
    ChannelProperties properties = new ChannelProperties(environment);
    assertThat(properties.definition("chat", null).keyRetention()).hasHours(2);
    assertThat(properties.openHttp()).isEmpty();
  }

  private static Call call() {
    Instant now = Instant.now();
    Task task =
        new Task(1, 1, 0, "acme", "kind", "/shop", "id", null, now, now, "key", null, new byte[0]);
    return new Call(task, null, false, Duration.ofMinutes(1));
  }
}
