package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.KindCalls;
import io.escapement.ledger.application.RequestKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The requests that an application's id stands for in the ledger. A kind with former names can have
 * one under each name.
 *
 * @param key the request that answers for the id. If the id is not known, a new one gets this key
 * @param replacement the key of a request that replaces the id's task
 * @param known those that exist; empty for a kind without former names
 */
record TaskNames(RequestKey key, RequestKey replacement, List<RequestKey> known) {

  static TaskNames of(DeclaredKind<?> kind, String id, ConnectionLender lender) {
    return kind.formerNames().isEmpty()
        ? onlyPresent(kind, id)
        : Objects.requireNonNull(ofAll(kind, List.of(id), lender).get(id));
  }

  /** Takes one statement if the kind has former names. */
  static Map<String, TaskNames> ofAll(
      DeclaredKind<?> kind, Collection<String> ids, ConnectionLender lender) {
    Map<String, TaskNames> byId = new HashMap<>();
    ids.forEach(id -> byId.put(id, onlyPresent(kind, id)));
    if (kind.formerNames().isEmpty()) {
      return byId;
    }
    List<String> distinct = List.copyOf(byId.keySet());
    List<KindCalls.IdNames> found =
        BorrowedCall.run(
            lender,
            "look up a task of " + kind.name(),
            on -> KindCalls.namesOfIds(on, kind.source(), kind.names(), distinct));
    for (int i = 0; i < distinct.size(); i++) {
      String id = distinct.get(i);
      List<String> known = found.get(i).known();
      String forNew = found.get(i).forNew();
      String first = known.isEmpty() ? forNew : known.getFirst();
      // A replacement must come first among the known names, because the id means it from now on.
      boolean movesOn = kind.names().indexOf(forNew) < kind.names().indexOf(first);
      byId.put(
          id,
          new TaskNames(
              key(kind, first, id),
              key(kind, movesOn ? forNew : first, id),
              known.stream().map(name -> key(kind, name, id)).toList()));
    }
    return byId;
  }

  private static TaskNames onlyPresent(DeclaredKind<?> kind, String id) {
    RequestKey key = key(kind, kind.name(), id);
    return new TaskNames(key, key, List.of());
  }

  private static RequestKey key(DeclaredKind<?> kind, String name, String id) {
    String eventId = Arguments.text("id with its kind", name + "/" + id, Limits.ID_BYTES);
    return new RequestKey(kind.source(), eventId, name);
  }

  /** The known requests besides one. */
  List<RequestKey> besides(RequestKey one) {
    return known.stream().filter(other -> !other.equals(one)).toList();
  }

  /** The id in an event id. The ledger has already removed the suffix of a replacement. */
  static String id(String kindName, String eventId) {
    return eventId.substring(kindName.length() + 1);
  }
}
