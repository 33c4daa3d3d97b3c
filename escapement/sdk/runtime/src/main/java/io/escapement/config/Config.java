package io.escapement.config;

import io.escapement.dispatcher.limits.LaneLimit;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.TopicNames;
import io.escapement.text.PropertiesFile;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The validated settings of a process. Immutable.
 *
 * <p>Reading a key as another type than its own throws a {@link ClassCastException}.
 */
public final class Config {

  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

  private final Map<Key, Setting> settings;
  private final Map<String, Setting> kafka;

  /** What {@link PropertiesFile} warns of. It may include settings that were overridden. */
  private final Map<Setting, String> warnings;

  /** Throws a {@link ConfigException} if a value is invalid. */
  Config(Map<Key, Setting> settings, Map<String, Setting> kafka, Map<Setting, String> warnings) {
    this.settings = new EnumMap<>(settings);
    this.kafka = new TreeMap<>(kafka);
    this.warnings = Map.copyOf(warnings);
    settings.forEach(this::parse);
    KafkaClientSettings.checkLogin(kafka);
  }

  public static Config defaults() {
    return of(Map.of());
  }

  /**
   * Settings by their names, such as {@code ledger.url}; the others have their defaults.
   *
   * @throws ConfigException if a name is unknown or a value is invalid
   */
  public static Config of(Map<String, String> values) {
    List<Setting> settings =
        values.entrySet().stream()
            .map(one -> new Setting(one.getKey(), one.getValue(), "set by the application"))
            .toList();
    return ConfigLoader.load(Optional.empty(), Map.of(), settings);
  }

  /** Returns a copy with another value for one key. */
  public Config with(Key key, String value) {
    Map<Key, Setting> changed = new EnumMap<>(settings);
    changed.put(key, new Setting(key.key(), value, "set by this command"));
    return new Config(changed, kafka, warnings);
  }

  /** Returns a copy for servers without passwords and without Kafka client properties. */
  public Config withServers(String ledgerUrl, String ledgerUser, String bootstrapServers) {
    return new Config(settings, Map.of(), warnings)
        .with(Key.LEDGER_URL, ledgerUrl)
        .with(Key.LEDGER_DIRECT_URL, "")
        .with(Key.LEDGER_USER, ledgerUser)
        .with(Key.LEDGER_PASSWORD, "")
        .with(Key.KAFKA_BOOTSTRAP_SERVERS, bootstrapServers);
  }

  /**
   * Reads a time as the settings write it, such as {@code 30s}.
   *
   * @throws IllegalArgumentException that says what to write instead
   */
  public static Duration parseTime(String text) {
    return ValueType.duration(text);
  }

  /** Whether nobody has set the key, not even to its default value. */
  public boolean isDefault(Key key) {
    return setting(key).origin().equals(ConfigLoader.DEFAULT_ORIGIN);
  }

  public String text(Key key) {
    return value(key);
  }

  public int number(Key key) {
    return this.<Integer>value(key);
  }

  public Duration time(Key key) {
    return value(key);
  }

  public List<String> names(Key key) {
    return value(key);
  }

  public Map<String, LaneLimit> limits(Key key) {
    return value(key);
  }

  public LedgerConfig ledger() {
    return new LedgerConfig(
        text(Key.LEDGER_URL),
        text(Key.LEDGER_USER),
        text(Key.LEDGER_PASSWORD),
        number(Key.LEDGER_POOL),
        time(Key.LEDGER_CONNECT_TIMEOUT),
        STATEMENT_TIMEOUT,
        LOCK_TIMEOUT);
  }

  /** For the relay and migrations, which need a session of their own. */
  public LedgerConfig directLedger() {
    String url = text(Key.LEDGER_DIRECT_URL);
    return ledger()
        .withUrl(
            url.isEmpty()
                ? LedgerUrl.of(text(Key.LEDGER_URL)).unwrapped()
                : LedgerUrl.of(url).from(Key.LEDGER_DIRECT_URL.key()));
  }

  public TopicNames topics() {
    return new TopicNames(text(Key.TOPICS_PREFIX));
  }

  /** The key and where its value comes from, for messages: {@code ledger.url (from FILE:LINE)}. */
  public String describe(Key key) {
    return setting(key).toString();
  }

  /**
   * One line for each value from the file that is used as it is written, but is probably not meant
   * so: for example, one in quotes. The lines contain no values.
   */
  public List<String> warnings() {
    return Stream.concat(settings.values().stream(), kafka.values().stream())
        .filter(warnings::containsKey)
        .map(setting -> setting + ": " + warnings.get(setting))
        .toList();
  }

  /** The properties that every Kafka client of this process gets. */
  public Map<String, String> kafkaClient() {
    Map<String, String> client = new LinkedHashMap<>();
    kafka.forEach(
        (name, setting) ->
            client.put(name.substring(KafkaClientSettings.PREFIX.length()), setting.value()));
    client.put("bootstrap.servers", text(Key.KAFKA_BOOTSTRAP_SERVERS));
    return client;
  }

  /** All settings by their names in a file, including secrets. */
  public Map<String, String> values() {
    Map<String, String> values = new TreeMap<>();
    settings.forEach((key, setting) -> values.put(key.key(), setting.value()));
    kafka.forEach((name, setting) -> values.put(name, setting.value()));
    return values;
  }

  /** All settings in one line, with secrets masked. */
  @Override
  public String toString() {
    StringJoiner all = new StringJoiner(" ");
    settings.forEach((key, setting) -> all.add(key.key() + "=" + masked(key, setting)));
    kafka.forEach(
        (name, setting) ->
            all.add(name + "=" + masked(setting.value(), KafkaClientSettings.isSecret(name))));
    return all.toString();
  }

  private Setting setting(Key key) {
    return Objects.requireNonNull(settings.get(key), key.key());
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private <T> T value(Key key) {
    return (T) parse(key, setting(key));
  }

  private Object parse(Key key, Setting setting) {
    try {
      return key.type().parser().apply(setting.value());
    } catch (IllegalArgumentException e) {
      String fix = warnings.getOrDefault(setting, e.getMessage());
      throw new ConfigException(
          "%s is '%s' (%s); %s"
              .formatted(setting.key(), masked(key, setting), setting.origin(), fix),
          e);
    }
  }

  private static String masked(Key key, Setting setting) {
    return key == Key.LEDGER_URL || key == Key.LEDGER_DIRECT_URL
        ? LedgerUrl.shown(setting.value())
        : masked(setting.value(), key.isSecret());
  }

  private static String masked(String value, boolean secret) {
    return secret && !value.isEmpty() ? "***" : value;
  }
}
