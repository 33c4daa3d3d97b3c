package io.escapement.dev;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The command {@code up} in a child process, so that the versions of its libraries don't matter. It
 * stops when this JVM ends, even if that is killed. Keep a reference, because the process also
 * stops if its standard input is closed.
 */
public final class UpProcess {

  private static final String FAILURE = "escapement: ";

  private final Process process;
  private final String addresses;

  private UpProcess(Process process, String addresses) {
    this.process = process;
    this.addresses = addresses;
  }

  /**
   * Starts the process and waits until it is ready.
   *
   * @param flags {@code --attached} and others
   * @param settings with their names as in the settings file
   * @param failures receives the reason if the process ends by itself later
   * @throws IllegalStateException with the reason if it does not start
   */
  public static UpProcess start(
      List<String> flags, Map<String, String> settings, Consumer<String> failures) {
    try {
      return await(command(flags, settings).start(), failures);
    } catch (IOException e) {
      throw new UncheckedIOException("Escapement did not start: " + e, e);
    }
  }

  public Process process() {
    return process;
  }

  public String jdbcUrl() {
    return address("ledgerUrl");
  }

  public boolean hasKafka() {
    return !addresses.contains("\"bootstrapServers\":null");
  }

  public String bootstrapServers() {
    if (!hasKafka()) {
      throw new IllegalStateException("there is no broker, because kafka.enabled is false");
    }
    return address("bootstrapServers");
  }

  public String topicsPrefix() {
    return address("topicsPrefix");
  }

  String console() {
    return address("console");
  }

  /** Without a JSON library, which could conflict with the application's. */
  private String address(String field) {
    Matcher value =
        Pattern.compile('"' + field + "\":\"((?:[^\"\\\\]|\\\\.)*+)\"").matcher(addresses);
    if (!value.find()) {
      throw new IllegalStateException("Escapement's process did not report " + field);
    }
    return value.group(1).replaceAll("\\\\([\"\\\\])", "$1");
  }

  private static ProcessBuilder command(List<String> flags, Map<String, String> settings)
      throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx1g",
            "-XX:TieredStopAtLevel=1",
            "-XX:MetaspaceSize=128m",
            "-XX:+ExitOnOutOfMemoryError",
            "--enable-native-access=ALL-UNNAMED",
            "-Dstdout.encoding=UTF-8",
            "-Dstderr.encoding=UTF-8",
            "-cp",
            BundledJars.classPath(),
            "io.escapement.cli.Main",
            "up",
            "--json");
    command.command().addAll(flags);
    // Not as arguments, where other users could read a password.
    Map<String, String> environment = command.environment();
    environment.keySet().removeIf(name -> name.startsWith("ESCAPEMENT_"));
    settings.forEach(
        (name, value) ->
            environment.put(
                "ESCAPEMENT_" + name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_"), value));
    return command.redirectErrorStream(true);
  }

  private static UpProcess await(Process process, Consumer<String> failures) throws IOException {
    BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
    List<String> seen = new ArrayList<>();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith("{\"ledgerUrl\":")) {
        Thread.ofPlatform()
            .daemon()
            .name("escapement-output")
            .start(() -> output.lines().filter(one -> one.startsWith(FAILURE)).forEach(failures));
        return new UpProcess(process, line);
      }
      seen.add(line);
    }
    throw new IllegalStateException(
        "Escapement did not start: "
            + seen.stream()
                .filter(line -> line.startsWith(FAILURE))
                .map(line -> line.substring(FAILURE.length()))
                .findFirst()
                .orElseGet(() -> String.join("\n", seen)));
  }
}
