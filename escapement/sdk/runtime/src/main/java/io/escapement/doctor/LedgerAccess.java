package io.escapement.doctor;

import static io.escapement.doctor.AffectedPart.CONSOLE;
import static io.escapement.doctor.AffectedPart.DISPATCHER;
import static io.escapement.doctor.AffectedPart.INGEST;
import static io.escapement.doctor.AffectedPart.MIGRATE;
import static io.escapement.doctor.AffectedPart.RELAY;
import static java.util.stream.Collectors.joining;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.Role;
import io.escapement.ledger.SchemaGrants.Difference;
import io.escapement.ledger.SchemaState;
import io.escapement.ledger.Texts;
import io.escapement.ledger.operations.ServerChecks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tries what parts need of PostgreSQL, with the configured login. Changes nothing. */
final class LedgerAccess {

  private static final String SERVER = "PostgreSQL";

  private static final Map<AffectedPart, Role> ROLES =
      new EnumMap<>(
          Map.of(
              INGEST, Role.INGEST,
              RELAY, Role.RELAY,
              DISPATCHER, Role.DISPATCHER,
              CONSOLE, Role.READER));

  private final Config config;
  private final boolean named;
  private final Set<AffectedPart> parts = EnumSet.noneOf(AffectedPart.class);
  private final List<Finding> found = new ArrayList<>();
  private Set<String> queues = Set.of();
  private int maxPayloadBytes = 1;
  private @Nullable LedgerSettings settings;

  /** Whether the checks that every role can make have been made. */
  private boolean read;

  private boolean schemaIsOurs;

  /**
   * Whether the login is the owner or only a reader, and the user has named no part. The user may
   * then only be inspecting the servers, so missing rights to run a part are warnings.
   */
  private boolean onlooker;

  private LedgerAccess(Config config, Set<AffectedPart> named) {
    this.config = config;
    this.named = !named.isEmpty();
    parts.addAll(named);
  }

  /** See {@link Doctor#examine}. */
  static LedgerAccess examine(Config config, Set<AffectedPart> named) {
    LedgerAccess access = new LedgerAccess(config, named);
    access.dropPartsOfKafka();
    if (named.isEmpty() || access.parts.stream().anyMatch(ROLES::containsKey)) {
      access.found.addAll(attempt(SERVER, access::checkServer));
    }
    if (access.parts.contains(MIGRATE)) {
      access.found.addAll(access.judged(attempt("migrate", access::checkMigrate)));
    }
    if (access.named && access.parts.isEmpty()) {
      String commands = named.stream().map(AffectedPart::command).collect(joining(" or "));
      access.found.add(
          new Finding(Finding.Severity.ERROR, named, "settings", KafkaMode.refusal(commands)));
    }
    return access;
  }

  /** Returns false if the schema has errors, so that nothing else can be read. */
  static boolean checkLedger(Config config, Ledger ledger, List<Finding> found) {
    List<Finding> schema = LedgerRules.check(ledger.schema());
    found.addAll(schema);
    if (schema.stream().anyMatch(finding -> finding.severity() == Finding.Severity.ERROR)) {
      return false;
    }
    LedgerSettings settings = ledger.settings();
    Findings mode = new Findings().about("settings");
    KafkaMode.conflict(config, settings).ifPresent(why -> mode.error("%s", why));
    KafkaMode.leftBehind(config, settings).ifPresent(why -> mode.warning("%s", why));
    found.addAll(mode.all());
    found.addAll(
        LedgerRules.check(
            ledger.preconditions(),
            ledger.kinds().size(),
            config.number(Key.LEDGER_POOL),
            Instant.now(),
            KafkaMode.usesKafka(config, settings)));
    return true;
  }

  /** Returns the failure of a step, if there is one. */
  static List<Finding> attempt(String subject, Runnable step) {
    try {
      step.run();
      return List.of();
    } catch (LedgerUnavailableException | LedgerException e) {
      return List.of(new Finding(Finding.Severity.ERROR, Finding.ALL, subject, Texts.oneLine(e)));
    }
  }

  List<Finding> findings() {
    return found.stream()
        .filter(finding -> !named || parts.isEmpty() || finding.concerns(parts))
        .toList();
  }

  /** Until the ledger is read, only the setting counts. */
  boolean usesKafka() {
    return settings == null ? !KafkaMode.isOff(config) : KafkaMode.usesKafka(config, settings);
  }

  private void dropPartsOfKafka() {
    if (!usesKafka()) {
      parts.removeAll(Set.of(RELAY, AffectedPart.VIEWS, AffectedPart.SUBMIT));
    }
  }

  Set<AffectedPart> parts() {
    return parts;
  }

  /** Empty if the ledger can't be read. */
  Set<String> queues() {
    return queues;
  }

  int maxPayloadBytes() {
    return maxPayloadBytes;
  }

  boolean publishes() {
    return settings != null && settings.publishes();
  }

  /** Empty if the ledger can't be read. */
  Optional<LedgerSettings> settings() {
    return Optional.ofNullable(settings);
  }

  /** Turns findings about missing rights into warnings if the login is an {@link #onlooker}. */
  List<Finding> judged(List<Finding> lacks) {
    return onlooker ? lacks.stream().map(Finding::asWarning).toList() : lacks;
  }

  private void checkServer() {
    checkHosts(config.ledger());
    ServerChecks server = new ServerChecks(config.ledger());
    ServerChecks.Login login = server.login();
    if (!named) {
      ROLES.forEach((part, role) -> parts.addAll(login.has(role) ? Set.of(part) : Set.of()));
      parts.addAll(login.owner() ? Set.of(MIGRATE) : Set.of());
    }
    if (!login.migrated()) {
      parts.removeIf(part -> !named);
      throw new LedgerUnavailableException(
          "ledger.url: %s has no ledger; run 'escapement migrate' first"
              .formatted(LedgerUrl.of(config.ledger().url())));
    }
    if (!named) {
      checkWithAnyRole(login);
      dropPartsOfKafka();
    }
    for (Role role : Role.values()) {
      // The first role reads the ledger's mode, on which the others depend.
      if (neededRoles().contains(role)) {
        found.addAll(judged(tryRole(role)));
      }
      dropPartsOfKafka();
    }
    checkGrants(server.grants(), neededRoles());
    found.addAll(LedgerRules.checkZoneData(server::instantOf));
    found.addAll(LedgerRules.checkSharedDatabase(server));
    if (named ? parts.contains(RELAY) : usesKafka()) {
      found.addAll(RelayAccess.checkServer(config));
    }
    if (parts.contains(RELAY)) {
      checkHosts(config.directLedger());
      List<Finding> urls = RelayAccess.checkUrls(config);
      // If the URLs disagree, skip the login's checks: they would be about another database.
      found.addAll(urls.isEmpty() ? judged(RelayAccess.checkLogin(config)) : urls);
    }
    String operator = config.text(Key.CONSOLE_OPERATOR_USER);
    if (parts.contains(CONSOLE) && !operator.isEmpty()) {
      LedgerConfig acting =
          LedgerConfig.of(
              config.ledger().url(), operator, config.text(Key.CONSOLE_OPERATOR_PASSWORD));
      found.addAll(
          judged(
              attempt("console.operator-user", () -> new Ledger(acting, Role.OPERATOR).close())));
    }
  }

  private void checkWithAnyRole(ServerChecks.Login login) {
    Role role =
        login.has(Role.READER)
            ? Role.READER
            : EnumSet.allOf(Role.class).stream().filter(login::has).findFirst().orElse(Role.READER);
    List<Finding> failure = tryRole(role);
    boolean worker = login.has(Role.INGEST) || login.has(Role.RELAY) || login.has(Role.DISPATCHER);
    onlooker = role == Role.READER && failure.isEmpty() && (login.owner() || !worker);
    // The owner can migrate without a role.
    boolean ownsOnly = login.owner() && !login.has(role);
    failure.forEach(finding -> found.add(ownsOnly ? finding.asWarning() : finding));
  }

  private Set<Role> neededRoles() {
    Set<Role> roles = EnumSet.noneOf(Role.class);
    ROLES.forEach((part, role) -> roles.addAll(parts.contains(part) ? Set.of(role) : Set.of()));
    if (parts.contains(INGEST)
        && usesKafka()
        && Boolean.parseBoolean(config.text(Key.INGEST_COMMANDS))) {
      roles.add(Role.OPERATOR);
    }
    return roles;
  }

  private List<Finding> tryRole(Role role) {
    return attempt(
        SERVER,
        () -> {
          try (Ledger ledger = new Ledger(config.ledger().withPoolSize(1), role)) {
            if (!read) {
              read = true;
              SchemaState schema = ledger.schema();
              schemaIsOurs = schema.pending().isEmpty() && schema.unknown().isEmpty();
              if (checkLedger(config, ledger, found)) {
                queues = Set.copyOf(ledger.queues());
                settings = ledger.settings();
                maxPayloadBytes = settings.maxPayloadBytes();
              }
            }
          }
        });
  }

  /** The driver reports only the last host's failure, so each is tried by itself. */
  private void checkHosts(LedgerConfig ledger) {
    LedgerUrl url = LedgerUrl.of(ledger.url());
    if (url.hosts().size() == 1) {
      return;
    }
    // Without this parameter, the connections choose the primary.
    String type = url.parameter("targetServerType").orElse("primary");
    if (!type.matches("primary|master")) {
      Findings hosts = new Findings().about(url.setting());
      hosts.warning(
          "with targetServerType=%s, a part may connect to a standby; set it to primary", type);
      found.addAll(hosts.all());
    }
    for (String host : url.hosts()) {
      ServerChecks one = new ServerChecks(ledger.withUrl(url.only(host)));
      attempt("host " + host, one::login).forEach(finding -> found.add(finding.asWarning()));
    }
  }

  private void checkGrants(List<Difference> differences, Set<Role> roles) {
    // Without any grant, no role can read which version the schema has.
    if (!schemaIsOurs
        && differences.stream().noneMatch(one -> one.fix().startsWith("grant usage"))) {
      return;
    }
    List<String> names = roles.stream().map(Role::sqlName).toList();
    List<Difference> missing =
        differences.stream()
            .filter(one -> named ? names.contains(one.role()) : !one.role().equals("public"))
            .toList();
    List<Difference> open =
        differences.stream().filter(one -> one.role().equals("public")).toList();
    Findings grants = new Findings().about("grants");
    if (!missing.isEmpty()) {
      grants.error(
          "Escapement's roles lack %s grants; run escapement migrate, which runs: %s",
          missing.size(), fixes(missing));
    }
    if (open.stream().anyMatch(Difference::lost)) {
      grants.error(
          "%s functions can be called by anybody with access to the schema; run escapement migrate,"
              + " which runs: %s",
          open.size(), fixes(open));
    } else if (!open.isEmpty()) {
      grants.warning(
          "%s functions can be called by anybody with access to the schema; unless you want that,"
              + " run: %s",
          open.size(), fixes(open));
    }
    found.addAll(judged(grants.all()));
  }

  private static String fixes(List<Difference> differences) {
    String first = differences.getFirst().fix();
    return differences.size() == 1 ? first : first + " (and " + (differences.size() - 1) + " more)";
  }

  private void checkMigrate() {
    LedgerConfig direct = config.directLedger();
    checkHosts(direct);
    Migrator.check(direct);
    SchemaState schema = Migrator.schema(direct);
    if (schema.isTooNew()) {
      found.addAll(LedgerRules.check(schema));
    } else if (schema.pending().isEmpty()) {
      queues = Set.copyOf(Migrator.topicNeeds(direct).queues());
      settings = Migrator.settings(direct);
    }
  }
}
