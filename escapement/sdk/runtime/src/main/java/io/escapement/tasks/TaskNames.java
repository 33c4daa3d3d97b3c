package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.RequestKey;
import java.util.List;

/** Translates between an application's records and ids, and the names in the ledger. */
final class TaskNames {

  private TaskNames() {}

  /** The names under which the ledger may have tasks of a record. */
  static List<String> of(DeclaredKind<?> kind) {
    return List.of(kind.name());
  }

  static RequestKey key(DeclaredKind<?> kind, String id) {
    String eventId = Arguments.text("id with its kind", kind.name() + "/" + id, Limits.ID_BYTES);
    return new RequestKey(kind.source(), eventId, kind.name());
  }

  /** The reverse of {@link #key}. The ledger has already removed the suffix of a replacement. */
  static String id(String kindName, String eventId) {
    return eventId.substring(kindName.length() + 1);
  }
}
