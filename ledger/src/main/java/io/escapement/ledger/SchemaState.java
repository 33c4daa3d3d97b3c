package io.escapement.ledger;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The differences between the migrations of this program and those that were applied to the ledger.
 *
 * @param pending migrations of this program that were not applied
 * @param unknown applied migrations that this program lacks or has in an earlier form, because the
 *     program is older than the ledger
 */
public record SchemaState(List<String> pending, List<String> unknown) {

  /** SQLSTATE of missing relations and columns. */
  private static final Set<String> EARLY = Set.of("42P01", "42703");

  private record Applied(String script, int checksum, List<Integer> replaced) {}

  static SchemaState of(Sql sql) {
    Map<String, Applied> applied = new HashMap<>();
    try {
      sql.list(Applied.class, "select script, checksum, replaced from escapement.migrations")
          .forEach(one -> applied.put(one.script(), one));
    } catch (LedgerException e) {
      if (!EARLY.contains(String.valueOf(e.sqlState()))) {
        throw e;
      }
      // An early schema without this view or column: every migration is pending.
    }
    Map<String, Integer> packaged = new HashMap<>();
    SqlScript.migrations().forEach(script -> packaged.put(script.name(), script.checksum()));
    TreeSet<String> pending = new TreeSet<>();
    TreeSet<String> replaced = new TreeSet<>();
    packaged.forEach(
        (script, checksum) -> {
          Applied found = applied.get(script);
          if (found != null && found.checksum() == checksum) {
            return;
          }
          boolean was = found != null && found.replaced().contains(checksum);
          (was ? replaced : pending).add(script);
        });
    // A program with any new migration is not older than the ledger. Its scripts that match an
    // earlier checksum are deliberate reverts, so they are pending too.
    TreeSet<String> unknown = new TreeSet<>(pending.isEmpty() ? replaced : Set.of());
    pending.addAll(pending.isEmpty() ? Set.of() : replaced);
    // Only versioned migrations count: a repeatable one that is not packaged may have been removed.
    applied.keySet().stream()
        .filter(script -> SqlScript.isVersioned(script) && !packaged.containsKey(script))
        .forEach(unknown::add);
    return new SchemaState(List.copyOf(pending), List.copyOf(unknown));
  }

  /** Whether a later version of this program has migrated the ledger. */
  public boolean isNewer() {
    return !unknown.isEmpty() && pending.stream().noneMatch(SqlScript::isVersioned);
  }

  /**
   * Whether the ledger is newer and has never had this program's functions. This is then not a
   * rolling upgrade from this program, and a migration would replace newer functions by older ones.
   */
  public boolean isTooNew() {
    return isNewer() && !pending.isEmpty();
  }
}
