package io.escapement.dispatcher.http;

import static io.escapement.dispatcher.http.HttpChannelFixture.call;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rules on the JSON body of a response. Here, a body has ' for its quotes. */
class HttpChannelBodyTest {

  private static final String CHAT =
      """
      body.accepted = /ok=true
      body.replay = /error=duplicate
      body.refused = /error=ratelimited, busy
      body.rejected = /error = "no_channel", invalid_auth
      body.unauthorized = /error=invalid_auth, token_expired
      message-id-field = /ts
      """;

  @TempDir Path directory;
  @AutoClose private final TestProvider provider = new TestProvider();

  @Test
  void aFieldSaysWhatASuccessfulStatusMeans() {
    try (HttpChannel chat = channel(CHAT)) {
      assertThat(sent(chat, "{'ok':true,'ts':'1.20'}")).isEqualTo(new SendResult.Accepted("1.20"));
      assertThat(sent(chat, "\uFEFF{'ok':true}")).isEqualTo(new SendResult.Accepted(null));
      assertThat(sent(chat, "{'error':'duplicate','ts':7}"))
          .isEqualTo(new SendResult.Replayed("7"));
      assertThat(sent(chat, "{'ok':false,'error':'busy'}"))
          .isEqualTo(
              new SendResult.Refused(
                  "HTTP 200 (/ok = false, /error = \"busy\", /ts is missing):"
                      + " {\"ok\":false,\"error\":\"busy\"}",
                  Duration.ofSeconds(5)));
      assertThat(sent(chat, "{'error':'no_channel'}")).isInstanceOf(SendResult.Rejected.class);
      assertThat(sent(chat, "{'error':'invalid_auth'}"))
          .isInstanceOfSatisfying(
              SendResult.Unauthorized.class, no -> assertThat(no.surelyNot()).isTrue());
      assertThat(sent(chat, "{'error':'token_expired'}"))
          .isInstanceOfSatisfying(
              SendResult.Unauthorized.class, no -> assertThat(no.surelyNot()).isFalse());
    }
  }

  @Test
  void aStatusInReplayIsUnclearIfTheBodyContradictsIt() {
    try (HttpChannel chat = channel(CHAT + "replay = 409")) {
      provider.respond(409, "{\"error\":\"busy\"}");
      assertThat(chat.send(call())).isInstanceOf(SendResult.Unclear.class);
      provider.respond(409, "{}");
      assertThat(chat.send(call())).isInstanceOf(SendResult.Replayed.class);
    }
  }

  @Test
  void zeroIsNoValueHoweverItIsWritten() {
    try (HttpChannel counted = channel("body.accepted = /sent=*")) {
      assertThat(sent(counted, "{'sent':0.0}")).isInstanceOf(SendResult.Unclear.class);
      assertThat(sent(counted, "{'sent':0.5}")).isInstanceOf(SendResult.Accepted.class);
    }
  }

  @Test
  void aBodyThatIsUnlistedAmbiguousOrUnreadableIsUnclear() {
    List<String> bodies =
        List.of(
            "{'ok':false,'error':'fatal_error'}",
            "{'ok':true,'error':'busy'}",
            "{'ok':true,'error':'token_expired'}",
            "{'ok':false,'ok':true}",
            "{'ok':true}{'ok':false}",
            "{'ok':true",
            "{'error':'busy'",
            "{'inner':{'ok':true}}",
            "{'ok':null}",
            "{'ok':1e99999999999}",
            "[".repeat(5_000),
            "{}",
            "true",
            "<html>Blocked</html>",
            "");
    try (HttpChannel chat = channel(CHAT);
        HttpChannel without = channel("")) {
      for (String body : bodies) {
        assertThat(sent(chat, body)).as(body).isInstanceOf(SendResult.Unclear.class);
        assertThat(sent(without, body)).as("the control").isInstanceOf(SendResult.Accepted.class);
      }
    }
  }

  @Test
  void aBodyThatIsCutOffIsUnclearEvenIfItsBeginningIsValid() {
    try (HttpChannel chat = channel(CHAT + "response-limit-bytes = 16")) {
      assertThat(sent(chat, "{'ok':true}     ")).isInstanceOf(SendResult.Accepted.class);
      assertThat(sent(chat, "{'error':'busy'}")).isInstanceOf(SendResult.Refused.class);
      for (String body : List.of("{'ok':true}      ", "{'error':'busy'} ")) {
        assertThat(sent(chat, body))
            .isInstanceOfSatisfying(
                SendResult.Unclear.class,
                unclear -> assertThat(unclear.why()).contains("response-limit-bytes = 16"));
      }
    }
  }

  @Test
  void aBodyThatBreaksOffIsUnclear() throws IOException {
    byte[] response = "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{\"ok\":true}".getBytes(UTF_8);
    try (TestProvider breaking =
            new TestProvider(
                socket -> {
                  TestProvider.read(socket);
                  socket.getOutputStream().write(response);
                  throw new IOException("the end");
                });
        HttpChannel chat = HttpChannelFixture.channel(directory, CHAT + "url=" + breaking.url())) {
      assertThat(chat.send(call()))
          .isEqualTo(new SendResult.Unclear("HTTP 200 (the body broke off)"));
    }
  }

  @Test
  void aStatusThatIsNoSuccessIsJudgedWithoutTheBody() {
    try (HttpChannel chat = channel(CHAT + "replay = 200,409\nrefused = 429")) {
      assertThat(sent(chat, 500, "{'error':'busy'}")).isInstanceOf(SendResult.Unclear.class);
      assertThat(sent(chat, 500, "{'ok':true}")).isInstanceOf(SendResult.Unclear.class);
      assertThat(sent(chat, 429, "slow down")).isInstanceOf(SendResult.Refused.class);
      assertThat(sent(chat, 409, "{'ts':'m1'}")).isEqualTo(new SendResult.Replayed("m1"));
      assertThat(sent(chat, 200, "{'ok':true}")).isEqualTo(new SendResult.Replayed(null));
      assertThat(sent(chat, 200, "{'ok':false}")).isInstanceOf(SendResult.Unclear.class);
    }
  }

  @Test
  void aStarIsAnyValueThatIsNotEmptyAndRefusedGoesBeforeRejected() {
    try (HttpChannel graph =
        channel(
            """
            body.accepted = /data/send/id=*
            body.refused = /errors/0/extensions/code=THROTTLED
            body.rejected = /errors=*
            """)) {
      assertThat(sent(graph, "{'data':{'send':{'id':'m1'}},'errors':[]}"))
          .isInstanceOf(SendResult.Accepted.class);
      assertThat(sent(graph, "{'errors':[{'extensions':{'code':'THROTTLED'}}]}"))
          .isInstanceOf(SendResult.Refused.class);
      assertThat(sent(graph, "{'data':{'send':null},'errors':[{'message':'no'}]}"))
          .isInstanceOf(SendResult.Rejected.class);
      assertThat(sent(graph, "{'data':{'send':{'id':'m1'}},'errors':[{}]}"))
          .isInstanceOf(SendResult.Unclear.class);
      for (String empty : List.of("null", "false", "0", "''", "[ ]", "{}")) {
        assertThat(sent(graph, "{'data':{'send':{'id':" + empty + "}}}"))
            .isInstanceOf(SendResult.Unclear.class);
      }
    }
  }

  @Test
  void aMessageIdKeepsItsDigitsAndDecidesNothing() {
    try (HttpChannel channel = channel("message-id-field = /a~1b/0\nmessage-id-header = X-Id")) {
      assertThat(sent(channel, "{'a/b':[12345678901234567890123.50]}"))
          .isEqualTo(new SendResult.Accepted("12345678901234567890123.50"));
      assertThat(sent(channel, "{'a/b':[null]}")).isEqualTo(new SendResult.Accepted("header"));
      assertThat(sent(channel, "queued")).isEqualTo(new SendResult.Accepted("header"));
    }
  }

  @Test
  void aQueryHasItsOwnRule() {
    try (HttpChannel channel =
        channel(
            """
            query.url = %s/{key}
            query.body.found = /items/0/id=*
            query.body.not-found = /items=[], /total=0
            query.message-id-field = /items/0/id
            """
                .formatted(provider.url()))) {
      assertThat(asked(channel, 200, "{'items':[{'id':'m1'}]}"))
          .isEqualTo(new QueryResult.Found("m1"));
      assertThat(asked(channel, 200, "{'items':[]}")).isEqualTo(new QueryResult.NotFound());
      assertThat(channel.queryDetailed(call()).detail()).contains("/items = []");
      for (String body : List.of("{}", "", "{'items':[]", "{'items':[{'id':1}],'total':0}")) {
        assertThat(asked(channel, 200, body)).as(body).isInstanceOf(QueryResult.Failed.class);
      }
      assertThat(asked(channel, 500, "{'items':[]}")).isInstanceOf(QueryResult.Failed.class);
    }
  }

  private HttpChannel channel(String more) {
    return HttpChannelFixture.channel(directory, "url = " + provider.url() + "\n" + more);
  }

  private SendResult sent(HttpChannel channel, String body) {
    provider.respond(200, body.replace('\'', '"'), "Retry-After: 5", "X-Id: header");
    return channel.send(call());
  }

  private SendResult sent(HttpChannel channel, int status, String body) {
    provider.respond(status, body.replace('\'', '"'));
    return channel.send(call());
  }

  private QueryResult asked(HttpChannel channel, int status, String body) {
    provider.respond(status, body.replace('\'', '"'));
    return channel.query(call());
  }
}
