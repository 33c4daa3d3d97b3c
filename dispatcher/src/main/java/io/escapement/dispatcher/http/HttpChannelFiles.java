package io.escapement.dispatcher.http;

import io.escapement.dispatcher.DispatcherException;
import io.escapement.dispatcher.http.ChannelSettings.Setting;
import io.escapement.text.PropertiesFile;
import io.escapement.text.TextFile;
import io.escapement.text.TextFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads HTTP channels from a directory. {@code NAME.properties} describes the channel {@code NAME}.
 * <code>${env:NAME}</code> and <code>${file:PATH}</code> in values are replaced, so that secrets
 * can be kept elsewhere.
 */
final class HttpChannelFiles {

  private static final String SUFFIX = ".properties";
  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(env|file):([^}]*)}");

  private HttpChannelFiles() {}

  /**
   * Reads all channels of a directory.
   *
   * @param env returns an environment variable; null if it is not set
   * @throws DispatcherException if a file is wrong; the message names the file, the line, the key
   *     and the fix
   */
  static List<HttpChannelConfig> read(Path directory, Function<String, @Nullable String> env) {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(SUFFIX))
          .sorted()
          .map(file -> readFile(file, env))
          .toList();
    } catch (IOException e) {
      throw new DispatcherException(
          "dispatcher.channels: the directory %s can't be read; create it, or remove the setting"
              .formatted(directory),
          e);
    }
  }

  private static HttpChannelConfig readFile(Path file, Function<String, @Nullable String> env) {
    List<PropertiesFile.Entry> entries;
    try {
      entries = PropertiesFile.read(file);
    } catch (TextFileException e) {
      throw new DispatcherException(String.valueOf(e.getMessage()), e);
    }
    ChannelSettings settings = new ChannelSettings(file.toString());
    for (PropertiesFile.Entry entry : entries) {
      String value;
      try {
        value =
            REFERENCE
                .matcher(entry.value())
                .replaceAll(found -> Matcher.quoteReplacement(resolve(found, env).strip()));
      } catch (IllegalArgumentException e) {
        throw settings.wrong(entry.line(), entry.key() + ": " + e.getMessage());
      }
      Setting earlier = settings.put(entry.key(), Setting.of(entry, value));
      if (earlier != null) {
        throw settings.wrong(
            entry.line(),
            entry.key() + " is set twice, also in line " + earlier.line() + "; keep one");
      }
    }
    String name = file.getFileName().toString();
    return HttpChannelConfig.read(name.substring(0, name.length() - SUFFIX.length()), settings);
  }

  private static String resolve(MatchResult reference, Function<String, @Nullable String> env) {
    String name = reference.group(2);
    if (reference.group(1).equals("file")) {
      try {
        return TextFile.read(Path.of(name));
      } catch (TextFileException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
    String value = env.apply(name);
    if (value == null) {
      throw new IllegalArgumentException(
          "the environment variable " + name + " is not set; set it");
    }
    return value;
  }
}
