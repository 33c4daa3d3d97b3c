package io.escapement.doctor;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.operations.ServerChecks;
import java.util.ArrayList;
import java.util.List;

/** Tries what the relay needs of PostgreSQL beyond its role. */
final class RelayAccess {

  private RelayAccess() {}

  /** The relay checks everything else itself. Throws if the two URLs disagree or can't be used. */
  static List<Finding> checkAtStart(Config config) {
    requireSameDatabase(config);
    return checkServer(config);
  }

  /** What does not depend on the login. */
  static List<Finding> checkServer(Config config) {
    ServerChecks server = new ServerChecks(config.ledger());
    Findings found = new Findings();
    if (!server.isPublished()) {
      found
          .about("publication escapement_outbox", AffectedPart.RELAY)
          .error("it is missing or does not send the outbox; run escapement migrate");
    }
    if (server.replication(config.text(Key.RELAY_SLOT)).ignoresStandbys()) {
      found
          .about("PostgreSQL", AffectedPart.RELAY)
          .warning(
              "synchronized_standby_slots is empty, so the relay can send events of commits that"
                  + " no synchronous standby has yet; set it to the standbys' replication slots");
    }
    return found.all();
  }

  static List<Finding> checkUrls(Config config) {
    return LedgerAccess.attempt("relay", () -> requireSameDatabase(config));
  }

  /** What a relay with these settings would lack. */
  static List<Finding> checkLogin(Config config) {
    LedgerConfig direct = config.directLedger();
    List<Finding> found =
        new ArrayList<>(
            LedgerAccess.attempt("relay", () -> DirectConnection.require(direct, "the relay")));
    if (!found.isEmpty()) {
      return found;
    }
    ServerChecks server = new ServerChecks(direct);
    found.addAll(LedgerAccess.attempt("relay", server::tryReplication));
    found.addAll(checkSlot(server, config.text(Key.RELAY_SLOT)));
    return found;
  }

  static List<Finding> checkSlot(ServerChecks server, String name) {
    ServerChecks.Replication replication = server.replication(name);
    Findings slot = new Findings().about("slot " + name, AffectedPart.RELAY);
    if (replication.slotDatabase() == null && replication.freeSlots() <= 0) {
      slot.error(
          "no replication slot is free; raise max_replication_slots and restart PostgreSQL, or drop an"
              + " unused slot");
    } else if (replication.slotDatabase() != null && !replication.slotFits()) {
      slot.error(
          "it belongs to something else (database: %s); choose another name with relay.slot."
              + " If it is another ledger's, this one also needs its own topics.prefix",
          replication.slotDatabase());
    }
    return slot.all();
  }

  private static void requireSameDatabase(Config config) {
    if (!config.text(Key.LEDGER_DIRECT_URL).isEmpty()) {
      DirectConnection.requireSameDatabase(config.ledger(), config.directLedger());
    }
  }
}
