package io.escapement.cli.base;

import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.ConfigLoader;
import io.escapement.config.Key;
import io.escapement.config.Setting;
import io.escapement.ledger.Texts;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** A command that uses settings. It has a flag for each setting of its groups. */
public abstract class ConfiguredCommand implements Callable<Integer> {

  public static final int DONE = 0;
  public static final int FAILED = 1;

  private static final Logger LOG = LoggerFactory.getLogger(ConfiguredCommand.class);
  private static final String NO_KAFKA = "--no-kafka";

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Settings file. Default: $ESCAPEMENT_CONFIG, or else conf/escapement.properties in the"
              + " distribution.")
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Any setting, with its name as in the file, for example kafka.security.protocol=SSL.")
  private List<String> assignments = List.of();

  private final Set<Key.Group> groups;
  private @Nullable CommandSpec spec;
  private @Nullable PrintStream out;
  private @Nullable PrintStream err;
  private Map<String, String> environment = Map.of();
  private boolean warned;

  protected ConfiguredCommand(Key.Group... groups) {
    this.groups = Set.of(groups);
  }

  /** Must be called before the command runs. */
  public final void attach(
      CommandSpec ownSpec, PrintStream ownOut, PrintStream ownErr, Map<String, String> variables) {
    spec = ownSpec;
    out = ownOut;
    err = ownErr;
    environment = variables;
    ownSpec.usageMessage().sortOptions(false).abbreviateSynopsis(true);
    ownSpec.mixinStandardHelpOptions(true);
    addOptions(ownSpec);
    for (Key key : Key.values()) {
      if (groups.contains(key.group())) {
        ownSpec.addOption(
            OptionSpec.builder(key.flag())
                .paramLabel(key.placeholder())
                .type(String.class)
                .description(
                    key.description().replace("%", "%%").replace("`", "")
                        + (key.defaultValue().isEmpty() ? "" : " Default: " + key.defaultValue()))
                .build());
      }
    }
  }

  /** For options that are neither settings nor annotated fields. */
  protected void addOptions(CommandSpec ownSpec) {}

  /** Adds the short form of {@code kafka.enabled=false}. Call it from {@link #addOptions}. */
  protected static void addNoKafka(CommandSpec ownSpec, String description) {
    ownSpec.addOption(
        OptionSpec.builder(NO_KAFKA)
            .type(boolean.class)
            .description(description + " The same as kafka.enabled=false.")
            .build());
  }

  protected final Config config() {
    List<Setting> flags = new ArrayList<>();
    OptionSpec noKafka = attached(spec).findOption(NO_KAFKA);
    if (noKafka != null && Boolean.TRUE.equals(noKafka.getValue())) {
      flags.add(new Setting(Key.KAFKA_ENABLED.key(), "false", "given by " + NO_KAFKA));
    }
    for (Key key : Key.values()) {
      OptionSpec option = attached(spec).findOption(key.flag());
      if (option != null && option.getValue() instanceof String value) {
        flags.add(new Setting(key.key(), value, "given by " + key.flag()));
      }
    }
    for (String assignment : assignments) {
      int equals = assignment.indexOf('=');
      if (equals < 1) {
        // What follows the name may be a password.
        String shown = assignment.replaceFirst("(?s)([^\\w.-]).+", "$1…");
        throw new ConfigException("--set is '" + shown + "'; write --set key=value");
      }
      flags.add(
          new Setting(
              assignment.substring(0, equals).strip(),
              assignment.substring(equals + 1),
              "given by --set"));
    }
    Config config = ConfigLoader.load(Optional.ofNullable(file), environment, flags);
    if (config.text(Key.LOG_FORMAT).equals("json")) {
      Logging.useJson();
    }
    if (!warned) {
      warned = true;
      config.warnings().forEach(warning -> LOG.warn("{}", warning));
    }
    LOG.info("settings: {}", config);
    return config;
  }

  /** An environment variable; empty if it is not set. */
  protected final String variable(String name) {
    return environment.getOrDefault(name, "");
  }

  /** The directory of the distribution, if this program was started by its launcher. */
  protected final Optional<Path> home() {
    return Optional.ofNullable(environment.get(ConfigLoader.HOME_VARIABLE)).map(Path::of);
  }

  /** The launcher's path, for commands that are suggested to the user. */
  protected final String launcher() {
    return inHome("bin/escapement").orElse("escapement");
  }

  /**
   * A reminder to print with a suggested command; empty if no flag gave a setting. The flags
   * themselves are not printed, because they can contain passwords.
   */
  protected final String sameSettings() {
    boolean given =
        file != null
            || !assignments.isEmpty()
            || Arrays.stream(Key.values())
                .map(key -> attached(spec).findOption(key.flag()))
                .anyMatch(option -> option != null && option.getValue() != null);
    return given ? " (add the same flags for settings)" : "";
  }

  /** The path of the example events, for commands that are suggested to the user. */
  protected final String example() {
    return inHome("examples/demo.jsonl").orElse("FILE.jsonl");
  }

  private Optional<String> inHome(String path) {
    return home().map(home -> Texts.shellWord(home.resolve(path).toString()));
  }

  protected final PrintStream out() {
    return attached(out);
  }

  protected final void print(String... lines) {
    Arrays.stream(lines).forEach(out()::println);
    out().flush();
  }

  /** Prints to standard error, because progress is not part of the result. */
  protected final void progress(String line) {
    attached(err).println(line);
  }

  protected final void print(Table table) {
    table.lines().forEach(this::print);
  }

  private static <T> T attached(@Nullable T value) {
    if (value == null) {
      throw new IllegalStateException("the command is not attached");
    }
    return value;
  }
}
