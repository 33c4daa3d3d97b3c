package io.escapement.config;

import io.escapement.ledger.Suggestion;
import io.escapement.text.PropertiesFile;
import io.escapement.text.TextFileException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads settings from defaults, a file, the environment and flags; later sources override earlier
 * ones.
 *
 * <p>Unknown names are errors: a misspelt setting must not be ignored silently.
 */
public final class ConfigLoader {

  public static final String VARIABLE_PREFIX = "ESCAPEMENT_";

  /** Path of the settings file, used if there is no flag for it. */
  public static final String FILE_VARIABLE = VARIABLE_PREFIX + "CONFIG";

  /** Directory of the distribution, set by the launcher. */
  public static final String HOME_VARIABLE = VARIABLE_PREFIX + "HOME";

  /** Variables with our prefix that are not settings. The launcher reads the last two. */
  private static final Set<String> OTHER_VARIABLES =
      Set.of(
          FILE_VARIABLE,
          HOME_VARIABLE,
          VARIABLE_PREFIX + "JAVA_OPTS",
          VARIABLE_PREFIX + "CLASSPATH");

  /**
   * Variables that other tools set for a dependency, service or container whose name begins with
   * "escapement".
   */
  private static final Pattern FOREIGN_VARIABLE =
      Pattern.compile(
          VARIABLE_PREFIX
              + "(?!KAFKA_(CONFIG|SSL|SASL)_(?!SERVICE_|PORT))"
              // Kubernetes' services and Docker's links.
              + "((.*_)?(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT(_\\d+_(TCP|UDP|SCTP)(_[A-Z]+)?)?|ENV_.*)"
              // Builds and images.
              + "|(.*_)?(VERSION|REVISION|RELEASE|COMMIT|SHA\\d*|BUILD|IMAGE|TAG)(_.*)?"
              // Only after these words. After others, the variable may be a misspelt setting.
              + "|((SERVER|DB|POSTGRES|\\d+)_)*(NAME|HOST|DIR|PATH))");

  static final String DEFAULT_ORIGIN = "the default";

  /** The default of dispatcher.concurrency in release 0.1.0. */
  private static final int EARLIER_CONCURRENCY = 512;

  private final Map<Key, Setting> settings = new EnumMap<>(Key.class);
  private final Map<String, Setting> kafka = new TreeMap<>();
  private final Map<Setting, String> warnings = new HashMap<>();

  private ConfigLoader() {
    for (Key key : Key.values()) {
      settings.put(key, new Setting(key.key(), key.defaultValue(), DEFAULT_ORIGIN));
    }
  }

  /** Throws a {@link ConfigException} if a name is unknown or a value is invalid. */
  public static Config load(
      Optional<Path> file, Map<String, String> environment, List<Setting> flags) {
    ConfigLoader loader = new ConfigLoader();
    file.or(() -> defaultFile(environment)).ifPresent(loader::readFile);
    loader.readEnvironment(environment);
    loader.putAll(flags.stream().map(ConfigLoader::withLowerCaseKey).toList());
    return loader.fitDefaultConcurrency(new Config(loader.settings, loader.kafka, loader.warnings));
  }

  /**
   * Lowers the default concurrency, so that a dispatcher.known-limit that was valid in release
   * 0.1.0 stays valid.
   */
  private Config fitDefaultConcurrency(Config config) {
    Key key = Key.DISPATCHER_CONCURRENCY;
    int limit = Math.max(EARLIER_CONCURRENCY, config.number(Key.DISPATCHER_KNOWN_LIMIT));
    return config.isDefault(key) && limit < config.number(key)
        ? config.with(key, Integer.toString(limit))
        : config;
  }

  private static Optional<Path> defaultFile(Map<String, String> environment) {
    String named = environment.get(FILE_VARIABLE);
    if (named != null) {
      return Optional.of(Path.of(named));
    }
    // Users may delete the distribution's own file.
    return Optional.ofNullable(environment.get(HOME_VARIABLE))
        .map(home -> Path.of(home, "conf", "escapement.properties"))
        .filter(Files::exists);
  }

  private void readFile(Path file) {
    List<Setting> entries = new ArrayList<>();
    try {
      for (PropertiesFile.Entry entry : PropertiesFile.read(file)) {
        String origin = "from " + file + ":" + entry.line();
        Setting setting = withLowerCaseKey(new Setting(entry.key(), entry.value(), origin));
        entries.add(setting);
        if (entry.warning() != null) {
          warnings.put(setting, entry.warning());
        }
      }
    } catch (TextFileException e) {
      throw new ConfigException("configuration file " + e.getMessage(), e);
    }
    putAll(entries);
  }

  private static Setting withLowerCaseKey(Setting setting) {
    return new Setting(setting.key().toLowerCase(Locale.ROOT), setting.value(), setting.origin());
  }

  private void readEnvironment(Map<String, String> environment) {
    new TreeMap<>(environment)
        .forEach(
            (name, value) -> {
              if (name.startsWith(VARIABLE_PREFIX) && !isOther(name)) {
                put(new Setting(keyOf(name), value, "from environment variable " + name));
              }
            });
  }

  /** Whether an environment variable with our prefix is not a setting. */
  public static boolean isOther(String variable) {
    return OTHER_VARIABLES.contains(variable)
        || (FOREIGN_VARIABLE.matcher(variable).matches()
            && Stream.concat(Key.keys().stream(), KafkaClientSettings.names().stream())
                .noneMatch(key -> variable.equals(VARIABLE_PREFIX + Key.variableName(key))));
  }

  private static String keyOf(String variable) {
    List<String> keys = new ArrayList<>(Key.keys());
    keys.addAll(KafkaClientSettings.names());
    Map<String, String> byVariable = new TreeMap<>();
    keys.forEach(key -> byVariable.putIfAbsent(VARIABLE_PREFIX + Key.variableName(key), key));
    String key = byVariable.get(variable);
    if (key == null) {
      Set<String> known = new TreeSet<>(OTHER_VARIABLES);
      known.addAll(byVariable.keySet());
      throw new ConfigException(
          "unknown setting %s in the environment%s"
              .formatted(variable, Suggestion.didYouMean(variable, known)));
    }
    return key;
  }

  /** Rejects duplicate names in one source, of which the last would win silently. */
  private void putAll(List<Setting> source) {
    Map<String, Setting> seen = new TreeMap<>();
    for (Setting one : source) {
      Setting previous = seen.put(one.key(), one);
      if (previous != null) {
        throw new ConfigException(
            one.key() + " is " + previous.origin() + " and " + one.origin() + "; keep one");
      }
      put(one);
    }
  }

  private void put(Setting setting) {
    Optional<Key> key = Key.named(setting.key());
    if (key.isPresent()) {
      settings.put(key.get(), setting);
    } else if (setting.key().startsWith(KafkaClientSettings.PREFIX)) {
      KafkaClientSettings.check(setting);
      kafka.put(setting.key(), setting);
    } else {
      throw new ConfigException(
          "unknown setting " + setting + Suggestion.didYouMean(setting.key(), Key.keys()));
    }
  }
}
