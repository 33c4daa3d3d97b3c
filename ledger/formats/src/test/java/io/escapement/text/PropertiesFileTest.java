package io.escapement.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.text.PropertiesFile.Entry;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PropertiesFileTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void entriesHaveTheirLinesWhateverTheLineEnds(String end) throws Exception {
    String text = "# comment \\\na = 1 \n \t\u00A0\n\nb: x,\\\n   y\n\uFEFF# second\n\uFEFFc=";
    assertThat(read(text.replace("\n", end)))
        .extracting(entry -> entry.line() + " " + entry.key() + "=" + entry.value())
        .containsExactly("2 a=1", "5 b=x,y", "8 c=");
  }

  @Test
  void aPastedKeyIsRefusedWithoutShowingIt() throws Exception {
    String pasted = "key = -----BEGIN PRIVATE KEY-----\ns3cret\n-----END PRIVATE KEY-----";
    assertThatThrownBy(() -> read(pasted))
        .hasMessageEndingWith(
            ":1: PEM text goes on in the next line; end each of its lines with \\n\\");
    assertThat(read(pasted.replace("\n", "\\n\\\n")))
        .extracting(Entry::value)
        .containsExactly(pasted.substring("key = ".length()));
  }

  @Test
  void latin1IsRefusedInAnEntryButNotInAComment() throws Exception {
    assertThat(PropertiesFile.read(file("# für Köln\na=1\n", ISO_8859_1)))
        .extracting(Entry::value)
        .containsExactly("1");
    Path file = file("# für Köln\na=1,\\\n  Köln\n", ISO_8859_1);
    assertThatThrownBy(() -> PropertiesFile.read(file))
        .hasMessageStartingWith(file + ":3: ")
        .hasMessageEndingWith("save the file as UTF-8");
  }

  @Test
  void aKeyThatIsSetTwiceIsRefusedWithBothLines() {
    assertThatThrownBy(() -> read("a=1\nb=2\na=1\n"))
        .hasMessageEndingWith(":3: a is set twice, also in line 1; keep one");
  }

  @Test
  void aBrokenEscapeIsRefusedWithItsLine() {
    assertThatThrownBy(() -> read("\ndir=C:\\users\n"))
        .hasMessageEndingWith(":2: a backslash begins an escape; write a backslash as two");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"s3cret\"",
        "'s3cret'",
        "“s3cret”",
        "s3cret # prod",
        "s3cret\t#prod",
        "# s3cret",
        "s3cret\\d",
        "C:\\temp\\s3cret",
        "s3cret\u00A0"
      })
  void aValueThatIsProbablyNotMeantAsItIsReadHasAWarningWithoutTheValue(String value)
      throws Exception {
    assertThat(read("a = " + value).getFirst().warning()).isNotNull().doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "#1",
        "pass#word",
        "a \\# b",
        "\\\"a\\\"",
        "C:\\\\data",
        "a\\:b\\u00e9\\n",
        "a,\\\n b",
        "Login required user=\"a\" password=\"b\";"
      })
  void otherValuesHaveNoWarning(String value) throws Exception {
    assertThat(read("a = " + value).getFirst().warning()).isNull();
  }

  /** Released files were read by {@link Properties}. */
  @Test
  void generatedFilesAreReadAsJavaReadsThem() throws Exception {
    long seed = Long.getLong("seed", System.nanoTime());
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    String[] parts = {"v", " ", "\t", "=", ":", "#", "!", "\"", "\\\\", "\\n", "\\\n", "\\\r\n"};
    String[] ends = {"\n", "\r\n", "\r"};
    StringBuilder text = new StringBuilder();
    for (int entry = 0; entry < 2_000; entry++) {
      text.append(random.nextInt(5) == 0 ? " #k" : "k").append(entry).append('=');
      for (int part = random.nextInt(6); part > 0; part--) {
        text.append(parts[random.nextInt(parts.length)]);
        // What follows a comment's backslash is an entry, and needs a key of its own.
        text.append(text.charAt(text.length() - 1) == '\n' ? " c" + text.length() + "=" : "");
      }
      text.append(ends[random.nextInt(ends.length)]);
    }
    Properties java = new Properties();
    java.load(new StringReader(text.toString()));
    Map<String, String> expected = new HashMap<>();
    java.stringPropertyNames().forEach(key -> expected.put(key, java.getProperty(key).strip()));
    Map<String, String> actual = new HashMap<>();
    read(text.toString()).forEach(entry -> actual.put(entry.key(), entry.value()));
    assertThat(actual).hasSizeGreaterThan(1_000).isEqualTo(expected);
  }

  private List<Entry> read(String text) throws Exception {
    return PropertiesFile.read(file(text, UTF_8));
  }

  private Path file(String text, Charset charset) throws IOException {
    return Files.writeString(directory.resolve("file"), text, charset);
  }
}
