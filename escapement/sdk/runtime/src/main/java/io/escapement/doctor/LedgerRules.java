package io.escapement.doctor;

import io.escapement.ledger.Preconditions;
import io.escapement.ledger.SchemaState;
import io.escapement.ledger.operations.ServerChecks;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Checks the database server, the schema and the ledger's limits. */
final class LedgerRules {

  private static final int OLDEST_VERSION = 15;
  private static final int NEWEST_VERSION = 19;
  private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(1);
  private static final int MAX_SCRIPTS = 5;

  private LedgerRules() {}

  static List<Finding> check(SchemaState schema) {
    Findings found = new Findings().about("schema");
    if (schema.isTooNew()) {
      found.error(
          "is newer than this program (it has %s); update this program", join(schema.unknown()));
      return found.all();
    }
    if (!schema.pending().isEmpty()) {
      found.error("lacks %s of this version; run escapement migrate", join(schema.pending()));
    }
    if (!schema.unknown().isEmpty()) {
      found.warning("has %s of a newer version; update this program", join(schema.unknown()));
    }
    return found.all();
  }

  private static String join(List<String> scripts) {
    int shown = Math.min(MAX_SCRIPTS, scripts.size());
    String first = String.join(", ", scripts.subList(0, shown));
    return scripts.size() == shown ? first : first + " and " + (scripts.size() - shown) + " more";
  }

  /**
   * Checks everything but the schema.
   *
   * @param kinds how many are defined
   * @param poolSize connections that one part may open
   * @param now time of this machine when the preconditions were read
   * @param kafka whether a relay must read the log
   */
  static List<Finding> check(
      Preconditions facts, int kinds, int poolSize, Instant now, boolean kafka) {
    Findings found = new Findings();
    Findings server = found.about("PostgreSQL");
    checkServer(facts, poolSize, server);
    checkDurability(facts, server);
    if (kafka) {
      checkReplication(facts, server);
    }
    checkLimits(facts, found.about("limits"));
    if (kinds == 0) {
      found
          .about("kinds")
          .warning(
              "none is defined, so every request is invalid; start an application that declares its kinds, or call escapement.define_kind");
    }
    Duration difference = Duration.between(facts.clock(), now).abs();
    if (difference.compareTo(MAX_CLOCK_DIFFERENCE) > 0) {
      found
          .about("clock")
          .warning(
              "this machine's clock differs by %s ms from the database's, which decides when tasks are"
                  + " due; synchronize both",
              difference.toMillis());
    }
    return found.all();
  }

  /**
   * PostgreSQL does not tell the version of its zone data, so this asks for a recent change: since
   * 2026b, Vancouver stays on UTC-7 in winter.
   */
  static List<Finding> checkZoneData(
      BiFunction<LocalDateTime, String, Optional<Instant>> instantOf) {
    Findings found = new Findings().about("PostgreSQL");
    if (!instantOf
        .apply(LocalDateTime.parse("2027-01-15T09:00"), "America/Vancouver")
        .equals(Optional.of(Instant.parse("2027-01-15T16:00:00Z")))) {
      found.warning(
          "its time zone data is missing or older than 2026b, so schedules in zones such as"
              + " America/Vancouver fire at wrong times; update PostgreSQL or the system's tzdata");
    }
    return found.all();
  }

  private static void checkServer(Preconditions facts, int poolSize, Findings server) {
    int version = facts.serverVersion() / 10_000;
    if (version < OLDEST_VERSION) {
      server.error("version %s is too old; use 15 to 19", version);
    } else if (version > NEWEST_VERSION) {
      server.warning("version %s is newer than the tested ones; use 15 to 19", version);
    }
    if (!facts.encoding().equals("UTF8")) {
      server.error(
          "the database's encoding %s can't store all requests; create the database with encoding"
              + " UTF8",
          facts.encoding());
    }
    if (facts.shortestGuardMillis() == 0) {
      server.warning(
          "client_connection_check_interval has no effect, as on Windows, so the statement of a"
              + " killed process keeps its locks until it ends or times out; prefer Linux");
    }
    if (facts.maxConnections() < 3L * poolSize) {
      server.warning(
          "max_connections=%s is less than three parts with ledger.pool=%s may open; increase"
              + " max_connections or reduce ledger.pool",
          facts.maxConnections(), poolSize);
    }
  }

  private static void checkDurability(Preconditions facts, Findings server) {
    if (!facts.durable()) {
      server.warning(
          "fsync or full_page_writes is off: a power failure can destroy accepted tasks; turn both"
              + " on");
    }
    if (facts.synchronousCommit().equals("off")) {
      server.warning(
          "synchronous_commit=off: a crash can lose tasks whose receipts were already sent; set it"
              + " to on");
    }
  }

  private static void checkReplication(Preconditions facts, Findings server) {
    checkWal(facts.walLevel(), facts.maxSlotWalKeepMegabytes(), server);
    if (facts.replicationSlots() >= facts.maxReplicationSlots()) {
      server.warning(
          "all of max_replication_slots=%s are in use; increase it if the relay has no slot yet",
          facts.maxReplicationSlots());
    }
  }

  static void checkWal(String level, long maxSlotKeepMegabytes, Findings server) {
    if (!level.equals("logical")) {
      server
          .about("PostgreSQL", AffectedPart.RELAY)
          .error(
              "wal_level=%s, so the relay can't read the outbox; set wal_level=logical and restart"
                  + " PostgreSQL",
              level);
    }
    if (maxSlotKeepMegabytes < 0) {
      server.warning(
          "max_slot_wal_keep_size has no limit: the log fills the disk while no relay runs; set it"
              + " to the disk space that the log may use");
    }
  }

  /** Finds where the ledger and the applications in its database disturb each other. */
  static List<Finding> checkSharedDatabase(ServerChecks server) {
    Findings found = new Findings();
    for (ServerChecks.HidingSchema schema : server.hidingSchemas()) {
      Findings login = found.about("login " + schema.login());
      if (schema.hidden().isEmpty()) {
        login.warning(
            "the empty schema %s comes before its tables in its search path, so its migrations"
                + " would create them again there; run: %s",
            schema.login(), schema.fix());
      } else {
        login.error(
            "tables in the schema %s hide %s; stop the application, copy the rows that it has"
                + " written there, and run: %s",
            schema.login(), join(schema.hidden()), schema.fix());
      }
    }
    for (String publication : server.publicationsOfAllTables()) {
      found
          .about("publication " + publication)
          .error(
              "it is for all tables, so it sends the ledger's too, and PostgreSQL refuses deletes"
                  + " from some of them; create it anew for your own tables or schemas");
    }
    return found.all();
  }

  private static void checkLimits(Preconditions facts, Findings limits) {
    if (facts.maxTasks() == 0 || facts.maxBytes() < facts.maxPayloadBytes()) {
      limits.warning(
          "the ledger's budget (%s tasks, %s bytes) is too small for one request of"
              + " max_payload_bytes=%s; increase it with escapement.set_limits",
          facts.maxTasks(), facts.maxBytes(), facts.maxPayloadBytes());
    }
    if (facts.defaultTenantTasks() > 0 && facts.defaultTenantBytes() < facts.maxPayloadBytes()) {
      limits.warning(
          "the default budget of a tenant is too small for one request of max_payload_bytes=%s;"
              + " increase it with escapement.set_limits(p_tenant_bytes => …)",
          facts.maxPayloadBytes());
    }
    if (facts.tenantsAbove() > 0) {
      limits.warning(
          "%s tenants have larger budgets than the whole ledger; reduce theirs with"
              + " escapement.set_tenant or increase the ledger's with escapement.set_limits",
          facts.tenantsAbove());
    }
    if (facts.tenants() >= facts.maxTenants() * 9 / 10) {
      limits.warning(
          "%s of max_tenants=%s tenants exist; beyond it, requests of new tenants are invalid:"
              + " increase it with escapement.set_limits(p_max_tenants => …)",
          facts.tenants(), facts.maxTenants());
    }
  }
}
