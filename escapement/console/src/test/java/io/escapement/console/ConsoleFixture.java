package io.escapement.console;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.regex.Pattern;

/** A ledger, and a console on it that starts with the first request. */
final class ConsoleFixture implements AutoCloseable {

  private final TestLedger db = TestLedger.reused();
  private final OwnerSession sql = new OwnerSession(db);
  private final HttpClient http =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();
  private Console console;

  /** Runs statements as the owner, and returns the first column of the last query. */
  List<String> run(String statements) {
    return sql.run(statements);
  }

  String address() {
    if (console == null) {
      console =
          Console.open(
              new ConsoleConfig(db.config(), db.config(), "127.0.0.1:0", List.of(), null, ""));
    }
    return console.address();
  }

  String get(String page) {
    return send(HttpRequest.newBuilder(URI.create(address() + page))).body();
  }

  /** The response is that of the page to which the form leads. */
  HttpResponse<String> post(String page, String form) {
    return send(
        HttpRequest.newBuilder(URI.create(address() + page))
            .header("Sec-Fetch-Site", "same-origin")
            .POST(BodyPublishers.ofString(form)));
  }

  /** Posts a form, and returns the message about it. */
  String submit(String page, String form) {
    return matches(post(page, form).body(), "role=\"status\">(.*?)</p>").getFirst();
  }

  /** The first group of each match. */
  static List<String> matches(String html, String regex) {
    return Pattern.compile(regex, Pattern.DOTALL)
        .matcher(html)
        .results()
        .map(found -> found.group(1).replace("&amp;", "&"))
        .toList();
  }

  /** The ids of the requests in a list of tasks. */
  static List<String> listed(String html) {
    return matches(html, "<div><a href=\"/request[^>]*>(.*?)</a>");
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      return http.send(request.build(), BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    if (console != null) {
      console.close();
    }
    sql.close();
    db.drop();
  }
}
