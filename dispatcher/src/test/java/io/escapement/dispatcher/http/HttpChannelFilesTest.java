package io.escapement.dispatcher.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.escapement.dispatcher.DispatcherException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Isolated("reads the log")
class HttpChannelFilesTest {

  private static final String SECRET = "whsec_" + "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

  @TempDir Path directory;

  @Test
  void allThatAFileCanSayIsRead() throws Exception {
    Files.writeString(directory.resolve("token"), "s3cret\n");
    write(
        "mail",
        """
        url = https://api.example.com/v1/{tenant}/messages
        method = PUT
        content-type = application/json
        header.Authorization = Bearer ${env:MAIL_TOKEN}
        header.X-Other = ${file:%s} {subject}
        key-header = X-Key
        replay = 208
        refused = 429, 503
        rejected = 400,422
        unauthorized = 401
        message-id-header = X-Id
        query.url = https://api.example.com/v1/by-key/{key}
        query.found = 200,203
        query.not-found = 404,410
        signing-secret = %s
        allow-private = true
        connect-timeout-ms = 250
        response-limit-bytes = 1000
        """
            .formatted(directory.resolve("token"), SECRET));
    HttpChannelConfig mail = read().get(0);
    assertThat(mail.name()).isEqualTo("mail");
    assertThat(mail.url()).hasToString("https://api.example.com/v1/{tenant}/messages");
    assertThat(mail.method()).isEqualTo("PUT");
    assertThat(mail.contentType()).isEqualTo("application/json");
    assertThat(mail.headers().get("Authorization")).hasToString("Bearer t0ken");
    assertThat(mail.headers().get("X-Other")).hasToString("s3cret {subject}");
    assertThat(mail.keyHeader()).isEqualTo("X-Key");
    assertThat(mail.responses().replay().statuses()).containsExactly(208);
    assertThat(mail.responses().refused().statuses()).containsExactlyInAnyOrder(429, 503);
    assertThat(mail.responses().rejected().statuses()).containsExactlyInAnyOrder(400, 422);
    assertThat(mail.responses().unauthorized().statuses()).containsExactly(401);
    assertThat(mail.responses().messageIdHeader()).isEqualTo("X-Id");
    assertThat(mail.queryUrl()).hasToString("https://api.example.com/v1/by-key/{key}");
    assertThat(mail.responses().found().statuses()).containsExactlyInAnyOrder(200, 203);
    assertThat(mail.responses().notFound().statuses()).containsExactlyInAnyOrder(404, 410);
    assertThat(mail.signingSecrets().getFirst()).hasSize(24);
    assertThat(mail.allowPrivate()).isTrue();
    assertThat(mail.connectTimeout()).isEqualTo(Duration.ofMillis(250));
    assertThat(mail.responseLimit()).isEqualTo(1_000);
    assertThat(mail.toString()).as("secrets are not shown").doesNotContain("t0ken", "s3cret");
  }

  @Test
  void withoutMoreThanAnAddressNoStatusMeansAnythingButTheUsual() throws Exception {
    write("hook", "url = {address}\n");
    Files.writeString(directory.resolve("README"), "not a channel");
    HttpChannelConfig hook = read().get(0);
    assertThat(hook.url().isAddress()).isTrue();
    assertThat(hook.method()).isEqualTo("POST");
    assertThat(hook.keyHeader()).isEqualTo("Idempotency-Key");
    assertThat(hook.responses().replay().statuses()).isEmpty();
    assertThat(hook.responses().refused().statuses()).isEmpty();
    assertThat(hook.responses().rejected().statuses()).isEmpty();
    assertThat(hook.responses().unauthorized().statuses()).containsExactlyInAnyOrder(401, 403);
    assertThat(hook.queryUrl()).isNull();
    assertThat(hook.signingSecrets()).isEmpty();
    assertThat(hook.allowPrivate()).isFalse();
    assertThat(read()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "method = POST | url: is missing",
        "url = ftp://x/ | url: must be {address}, or start with http",
        "url = https://{tenant}.example.com/ | without placeholders",
        "url = https://example.com{tenant} | without placeholders",
        "url = https://user@example.com/ | url: must be",
        "url = http://x/{nothing} | unknown placeholders [nothing]; use [address, id,",
        "url = http://x/;method = GET | method: must be PATCH, POST or PUT, not 'GET'",
        "url = http://x/;colour = red | colour: unknown key; use one of [allow-private,",
        "url = http://x/;refused = 42 | refused: must be a list of statuses",
        "url = http://x/;refused = 503;rejected = 503 | status 503: is in more than one",
        "url = http://x/;rejected = 401 | status 401: is in more than one",
        "url = http://mail$gateway/x | url: a URL must have a valid host",
        "url = http://x:99999/ | url: a URL must have a valid host",
        "url = http://x/;refused = 429;refused = 502 | :3: refused is set twice, also in line 2",
        "url = http://x/;refused = 429;REFUSED = 502 | :3: REFUSED is set twice, also in line 2",
        "url = http://x/;header.A = 1;header.a = 2 | :3: header.a is set twice, also in line 2",
        "# mail;;url = http://x/;refused = 42 | bad.properties:4: refused: must be a list",
        "url = http://x/;refused = 503 # busy | move a comment to its own line",
        "url = \"http://x/\" | quotes are part of the value",
        "url = http://x/;body.accepted = ok=true | body.accepted: must be a list of JSON Pointers",
        "url = http://x/;body.accepted = /ok | body.accepted: must be a list of JSON Pointers",
        "url = http://x/;body.accepted = /ok==true | body.accepted: must be a list of JSON",
        "url = http://x/;body.accepted = /a=1, b=2 | body.accepted: must be a list of JSON",
        "url = http://x/;body.accepted = /ok=true # slack | move a comment to its own line",
        "url = http://x/;body.refused = /ok=false | :2: body.refused: needs body.accepted",
        "url = http://x/;body.accepted = /a=1;body.refused = /a=2,1 | that body.accepted has too",
        "url = http://x/;body.accepted = /a=1;query.url = http://x/;query.not-found = 404"
            + " | needs query.body.found",
        "url = http://x/;query.body.not-found = /a=0 | needs query.body.found",
        "url = http://x/;message-id-field = id | must be a JSON Pointer, like /id",
        "url = http://x/;proxy.url = socks5://p:1080 | proxy.url: must be http://HOST:PORT",
        "url = http://x/;proxy.url = https://u:t0ken@p:443 | proxy.url: must be http://HOST:PORT",
        "url = http://x/;proxy.url = http://u:t0ken%@p:1 | write a % in the credentials as %25",
        "url = http://x/;proxy.url = p:99999 | proxy.url: a URL must have a valid host and port",
        "url = http://x/;proxy.url = u@p:1;proxy.user = v | proxy.url has a user name too",
        "url = http://x/;proxy.user = u | proxy.user: needs proxy.url",
        "url = http://x/;proxy.url = p:1;proxy.password = t0ken | needs proxy.user",
        "url = http://x/;reuse-connections = no | must be true or false",
        "url = http://x/;signing-secret = , | has only separators",
        "url = http://x/a b | url: not a URL",
        "url = http://x/;query.url = http://x/{key} | query.not-found: is missing",
        "url = http://x/;query.url = http://x/{key};query.not-found = 200 | status 200: is in more",
        "url = http://x/;header.Host = y | header.Host: this header can't be set",
        "url = http://x/;header.Transfer-Encoding = y | header.Transfer-Encoding: this header can't"
            + " be set",
        "url = http://x/;header.A = ${env:NOT_SET} | header.A: the environment variable NOT_SET is"
            + " not set",
        "url = http://x/;header.A = ${file:/no/such} | header.A: /no/such does not exist",
        "url = http://x/;signing-secret = short | signing secret",
        "url = http://x/;signing-secret = c2hvcnQ= | must have 24 to 64 bytes, not 5",
        "url = http://x/;allow-private = yes | allow-private: must be true or false",
        "url = http://x/;connect-timeout-ms = 0 | must be a number from 1 to 60000",
      })
  void whatIsWrongIsOneLineThatNamesTheFileTheKeyAndTheCure(String file, String message)
      throws Exception {
    write("bad", file.replace(';', '\n'));
    assertThatThrownBy(this::read)
        .isInstanceOf(DispatcherException.class)
        .hasMessageContaining("bad.properties")
        .hasMessageContaining(message)
        .message()
        .doesNotContain("\n", "t0ken");
  }

  @Test
  void aFileMayBeWrittenAsPeopleWriteIt() throws Exception {
    Files.writeString(directory.resolve("token"), "\uFEFFs3cret\r\n");
    write(
        "mail",
        """
        \uFEFFURL = HTTP://mail_service:8080/{id}\r
          \r
        Method = post\r
        Allow-Private = TRUE\r
        HEADER.X-Token = ${file:%s}\r
        message_id_header = X-Id\r
        """
            .formatted(directory.resolve("token")));
    HttpChannelConfig mail = read().get(0);
    assertThat(mail.url()).hasToString("HTTP://mail_service:8080/{id}");
    assertThat(mail.method()).isEqualTo("POST");
    assertThat(mail.allowPrivate()).isTrue();
    assertThat(mail.headers().keySet()).containsExactly("X-Token");
    assertThat(mail.headers().get("X-Token")).hasToString("s3cret");
    assertThat(mail.responses().messageIdHeader()).isEqualTo("X-Id");
  }

  @Test
  void utf16IsReadAndLatin1IsNamedWithItsLine() throws Exception {
    String text = "url = http://x/\nheader.X-From = Jürgen\n";
    Path file = directory.resolve("mail.properties");
    Files.writeString(file, "\uFEFF" + text, StandardCharsets.UTF_16LE);
    assertThat(read().get(0).headers().get("X-From")).hasToString("Jürgen");
    Files.writeString(file, text, StandardCharsets.ISO_8859_1);
    assertThatThrownBy(this::read)
        .isInstanceOf(DispatcherException.class)
        .hasMessageContainingAll("mail.properties:2: ", "UTF-8");
  }

  @Test
  void aWrongValueFromTheEnvironmentIsNotShown() throws Exception {
    write("bad", "url = http://x/\nmethod = ${env:MAIL_TOKEN}");
    assertThatThrownBy(this::read)
        .hasMessageContaining("not '${env:MAIL_TOKEN}'")
        .hasMessageNotContaining("t0ken");
  }

  @Test
  void quotesAndCommentsStayInAValueAndAreLoggedWithoutIt() throws Exception {
    write(
        "mail",
        """
        url = http://x/#part
        header.A = "Bearer s3cret"
        header.B = Bearer s3cret # prod
        content-type = 'text/plain'
        header.C = a#b "c"
        header.D = \\"etag"
        proxy.url = p:1
        proxy.user = u
        proxy.password = ${env:QUOTED}
        """);
    Logger root = (Logger) LoggerFactory.getLogger("io.escapement.dispatcher.http");
    List<String> logged = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getLevel().equals(Level.WARN)) {
              logged.add(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    root.addAppender(appender);
    try {
      HttpChannelConfig mail = read().get(0);
      assertThat(mail.headers().get("A")).hasToString("\"Bearer s3cret\"");
      assertThat(mail.headers().get("B")).hasToString("Bearer s3cret # prod");
    } finally {
      root.detachAppender(appender);
    }
    String file = directory.resolve("mail.properties").toString();
    assertThat(logged)
        .filteredOn(line -> line.startsWith(file))
        .noneMatch(line -> line.contains("s3cret"))
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains(":2: header.A: ", "quotes"),
            line -> assertThat(line).contains(":3: header.B: ", "comment"),
            line -> assertThat(line).contains(":4: content-type: ", "quotes"),
            line -> assertThat(line).contains(":9: proxy.password: ", "quotes"));
  }

  @Test
  void aDirectoryThatIsNotThereIsNamed() {
    assertThatThrownBy(() -> HttpChannelFiles.read(directory.resolve("gone"), name -> null))
        .isInstanceOf(DispatcherException.class)
        .hasMessageContaining("dispatcher.channels")
        .hasMessageContaining("gone");
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(directory.resolve(name + ".properties"), text);
  }

  private List<HttpChannelConfig> read() {
    return HttpChannelFiles.read(
        directory, Map.of("MAIL_TOKEN", "t0ken", "QUOTED", "\"s3cret\"")::get);
  }
}
