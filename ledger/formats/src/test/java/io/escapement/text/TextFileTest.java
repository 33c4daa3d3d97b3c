package io.escapement.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFileTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void unicodeIsReadWithAndWithoutAByteOrderMark(String encoding) throws Exception {
    // U+1F400 ends with the same char that stands for bytes that can't be decoded.
    for (String text : new String[] {"", "a", "name=Zoë 東京 \uD83D\uDC00 \uFFFD\r\nb\n"}) {
      Charset charset = Charset.forName(encoding);
      assertThat(TextFile.read(file(text.getBytes(charset)))).isEqualTo(text);
      assertThat(TextFile.read(file(("\uFEFF" + text).getBytes(charset)))).isEqualTo(text);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void latin1IsRefusedWithItsLineAndWithoutItsText(String end) throws Exception {
    Path file = file(("a" + end + end + "sécret" + end).getBytes(ISO_8859_1));
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessage(
            file
                + ":3: a character is not valid UTF-8 or UTF-16, as in a Latin-1 or Windows-1252"
                + " file; save the file as UTF-8");
  }

  @Test
  void utf16ThatEndsWithinACharacterIsRefused() throws Exception {
    Path file = file(Arrays.copyOf("\uFEFFa\nbc".getBytes(UTF_16LE), 9));
    assertThatThrownBy(() -> TextFile.read(file)).hasMessageStartingWith(file + ":2: a character");
  }

  @Test
  void aBinaryFileIsRefused() throws Exception {
    Path file = file(new byte[] {'P', 'K', 3, 4, 20, 0, (byte) 0xE9});
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessageStartingWith(file + ":1: not text: it contains a NUL character");
  }

  @Test
  void aHugeFileIsRefused() throws Exception {
    Path file = Files.writeString(directory.resolve("huge"), "a".repeat((4 << 20) + 1));
    assertThatThrownBy(() -> TextFile.read(file))
        .hasMessage(file + " has more than 4194304 characters; check that it is the right file");
  }

  @Test
  void aFileThatCannotBeOpenedIsNamedWithTheCause() {
    Path absent = directory.resolve("absent");
    assertThatThrownBy(() -> TextFile.read(absent)).hasMessage(absent + " does not exist");
    assertThatThrownBy(() -> TextFile.read(directory))
        .hasMessage(directory + " is a directory, not a file");
    // Tests may run as root, who can read every file.
    assertThat(new TextFileException(absent, new AccessDeniedException(absent.toString())))
        .hasMessage(absent + " can't be read: permission denied");
  }

  private Path file(byte[] content) throws IOException {
    return Files.write(directory.resolve("file"), content);
  }
}
