package io.escapement.submit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.assembly.CommandFailure;
import io.escapement.event.EventLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestFileTest {

  private static final String FIRST =
      "{\"id\":\"1\",\"data\":{\"fee\":19.90,\"n\":[1E+2,-0.0,true],\"s\":\" a \\\" }\\\\\"}}";
  private static final String SECOND = "{\"id\":\"2\",\"data\":\"Zoë 東京 🐀 \uFEFF\\u00e9\\/\"}";

  private static final String PRETTY =
      """
      {
        "id" : "1",

        "data": {
      \t"fee": 19.90 ,
          "n": [ 1E+2,
            -0.0, true
          ],
          "s": " a \\" }\\\\"
        }
      }""";

  @TempDir private Path directory;

  static Stream<String> layouts() {
    String second = SECOND.replace(",\"data\":", ",\n  \"data\": ");
    return Stream.of(
        FIRST + "\n" + SECOND + "\n",
        "\n  \t\n " + FIRST + " \n\u00A0\n" + SECOND + "\n   ",
        "\uFEFF" + FIRST + "\n\uFEFF" + SECOND,
        "\uFEFF" + FIRST + "\uFEFF" + SECOND,
        FIRST + ",\n" + SECOND + ",\n",
        "[" + FIRST + ", " + SECOND + "]",
        "[\n" + FIRST + "\n]\n[]\n[" + SECOND + "]\n",
        PRETTY + "\n" + second + "\n",
        "[\n" + PRETTY + ",\n" + second + "\n]\n");
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void everyLayoutEncodingAndLineEndGivesTheBytesOfTheCleanFile(String text) throws Exception {
    for (String encoding : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      for (String end : List.of("\n", "\r\n", "\r")) {
        Files.writeString(file(), text.replace("\n", end), Charset.forName(encoding));
        assertThat(values(file())).as(encoding).containsExactly(FIRST, SECOND);
      }
    }
  }

  @Test
  void anEventOnOneLineKeepsItsSpaces() throws Exception {
    String event = "{ \"data\": {\"a\":  [1,\t2] } }";
    assertThat(values(write(event + "\r\n[" + event + "]"))).containsExactly(event, event);
  }

  @Test
  void eventsKnowWhereTheyBegin() throws Exception {
    List<String> locations = new ArrayList<>();
    try (RequestFile events = RequestFile.checked(write("{}\r\n\r{\n}\n[{},{},{}]"))) {
      events.forEach(line -> locations.add(line.location().toString()));
    }
    assertThat(locations)
        .containsExactly("line 1", "line 3", "line 5", "event 2 of line 5", "event 3 of line 5");
  }

  /** {@code ~} is a line end. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no JSON                  | 2: not a JSON object: it begins with n
          [1]                      | 2: not a JSON object: it begins with 1
          [[{}]]                   | 2: not a JSON object: it begins with [
          "text"                   | 2: not a JSON object: it begins with "
          {"a":1} …                | 2: not a JSON object: it begins with U+2026
          {"a":1}}                 | 2: not a JSON object: it begins with }
          // events                | 2: not a JSON object: JSON has no comments
          {~"a":1 // it's "a~}     | 2: JSON has no comments, but there is a / in line 3
          {"a":1,~}                | 2: JSON allows no comma before the } in line 3
          {“a”:1}                  | 2: JSON needs straight double quotes, but there is a “ in line 2
          {"a":NaN}                | 2: JSON has no NaN, Infinity or unquoted text, as in line 2
          {"a":[1}}                | 2: not well-formed JSON near character 8
          [{},{"a" 1}]             | 2: event 2: not well-formed JSON near character 6
          {"a":"cut                | 2: a string is not closed in line 2
          {"a":1                   | 2: the event is not closed, or a comma is missing, before the { in line 3
          {"a":                    | 2: the event is not closed before the end of the file
          [{},                     | 2: the array is not closed before the end of the file
          {~"é":1~~"b":2~}         | 2: the event is not well-formed JSON in line 5
          {~"a":1 2~}              | 2: the event is not well-formed JSON in line 3
          {~"a":1~2}               | 2: the event is not well-formed JSON in line 4
          {~"a":tr ue~}            | 2: the event is not well-formed JSON in line 3
          {~"a":oops~}             | 2: the event is not well-formed JSON in line 3
          """)
  void aBrokenFileIsRefusedWithTheLineAndTheCause(String text, String message) throws Exception {
    write("{}\n" + text.replace('~', '\n') + "\n{}\n");
    assertRefused(message + "; correct it");
  }

  @Test
  void latin1IsRefusedWithItsLine() throws Exception {
    Files.writeString(file(), "{}\n{\n\"a\":\"Köln\"}", ISO_8859_1);
    assertRefused("3: a character is not valid UTF-8");
  }

  @Test
  @Tag("long")
  void theSizeLimitIsThatOfTheBytesThatAreSent() throws Exception {
    String text = "é".repeat(1_000) + "x".repeat(EventLimits.MAX_BYTES - 2_008);
    String largest = "{\"a\":\"" + text + "\"}";
    assertThat(values(write(largest + "\n{   \n  \"a\": \"" + text + "\"\n}")))
        .map(largest::equals)
        .containsExactly(true, true);
    write("{}\n" + largest.replace(":", ": "));
    assertRefused("2: too large: an event may have at most 10485760 bytes");
    write("{}\n{\n\"ab\":\"" + text + "\"}");
    assertRefused("2: too large: an event may have at most 10485760 bytes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n"})
  void theNestingLimitCountsTheEventAndNotTheArrayAroundIt(String space) throws Exception {
    int depth = EventLimits.MAX_DEPTH - 1;
    String deepest = "{\"data\":" + "[".repeat(depth) + "]".repeat(depth) + "}";
    assertThat(values(write("[" + deepest.replace(":", ":" + space) + "]")))
        .containsExactly(deepest);
    write("\n" + deepest.replace("[]", "[" + space + "[]]"));
    assertRefused("2: JSON nested deeper than 1000 levels");
  }

  @Test
  void aPipeIsCheckedAndThenSent() throws Exception {
    assertThat(new ProcessBuilder("mkfifo", file().toString()).start().waitFor()).isZero();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> write("\uFEFF" + PRETTY + "\n" + SECOND));
    assertThat(values(file())).containsExactly(FIRST, SECOND);
    writer.join();
  }

  @Test
  void rawLinesAreBytesWithoutCarriageReturns() throws Exception {
    Files.writeString(file(), "no JSON\r\n\n \n[{},\r{}]\n\"Köln\"", ISO_8859_1);
    List<String> seen = new ArrayList<>();
    try (RequestFile lines = RequestFile.raw(file())) {
      lines.forEach(
          line -> seen.add(line.location().line() + ":" + new String(line.value(), ISO_8859_1)));
    }
    assertThat(seen).containsExactly("1:no JSON", "3: ", "4:[{},{}]", "5:\"Köln\"");
  }

  @Test
  void rawLinesHaveTheSameSizeLimit() throws Exception {
    try (RequestFile lines = RequestFile.raw(write("\n" + "x".repeat(EventLimits.MAX_BYTES + 1)))) {
      assertThatThrownBy(() -> lines.forEach(line -> {}))
          .hasMessageStartingWith(file() + ":2: too large");
    }
  }

  @Test
  @Tag("long")
  void aMillionEventsAreTheMostHoweverManyLinesTheyHave() {
    write("{}\n\n".repeat(1_000_001));
    assertRefused("2000001: more than 1,000,000 events; split the file");
  }

  @Test
  void aDirectoryIsRefused() {
    assertThatThrownBy(() -> values(directory))
        .hasMessage(directory + " is a directory, not a file; name a file of events");
  }

  private void assertRefused(String message) {
    assertThatThrownBy(() -> RequestFile.checked(file()).close())
        .hasMessageStartingWith(file() + ":" + message)
        .isInstanceOfSatisfying(CommandFailure.class, e -> assertThat(e.isUsageError()).isTrue());
  }

  private static List<String> values(Path file) {
    List<String> values = new ArrayList<>();
    try (RequestFile events = RequestFile.checked(file)) {
      events.forEach(line -> values.add(new String(line.value(), UTF_8)));
    }
    return values;
  }

  private Path write(String content) {
    try {
      return Files.writeString(file(), content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path file() {
    return directory.resolve("events");
  }
}
