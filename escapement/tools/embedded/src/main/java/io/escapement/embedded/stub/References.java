package io.escapement.embedded.stub;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * All references, up to a limit. Each takes about 250 bytes. Thread-safe.
 *
 * <p>A new reference beyond the limit fails with a {@link RequestException} with status 507.
 */
final class References {

  private static final int MAX_LENGTH = 512;

  private final int limit;
  private volatile State state = new State();
  private volatile Script defaultScript = Script.EMPTY;

  References(int limit) {
    this.limit = limit;
  }

  static String requireValid(String reference) {
    if (reference.isEmpty() || reference.length() > MAX_LENGTH) {
      throw new RequestException(
          400,
          "a reference must have 1 to "
              + MAX_LENGTH
              + " characters; this one has "
              + reference.length());
    }
    return reference;
  }

  /** Returns the reference with this name; a new one gets the default script. */
  Reference get(String name) {
    return get(state, name, defaultScript);
  }

  /** The counts of a reference; all 0 if it is unknown. */
  StubCounts counts(String name) {
    Reference known = state.map.get(name);
    return known == null ? new StubCounts(0, 0, 0, 0, null) : known.counts();
  }

  /** Sets scripts. If the limit is exceeded, the scripts before the failing one stay set. */
  void setScripts(Map<String, Script> scripts) {
    State current = state;
    scripts.forEach((name, script) -> get(current, name, script).restart(script));
  }

  /** Sets the script of references that are new from now on. */
  void setDefaultScript(Script script) {
    defaultScript = script;
  }

  void forgetKeys() {
    state.map.values().forEach(Reference::forget);
  }

  void reset() {
    defaultScript = Script.EMPTY;
    state = new State();
  }

  /** A view, not a snapshot of one moment. */
  Map<String, Reference> all() {
    return state.map;
  }

  private Reference get(State in, String name, Script script) {
    Reference known = in.map.get(name);
    if (known != null) {
      return known;
    }
    if (in.size.incrementAndGet() > limit) {
      in.size.decrementAndGet();
      throw new RequestException(
          507, "the limit of " + limit + " references is reached; clear them with DELETE /stub");
    }
    Reference fresh = new Reference(script);
    Reference first = in.map.putIfAbsent(name, fresh);
    if (first != null) {
      in.size.decrementAndGet();
      return first;
    }
    return fresh;
  }

  /** Replaced as a whole by a reset. */
  private static final class State {
    final ConcurrentMap<String, Reference> map = new ConcurrentHashMap<>();
    final AtomicInteger size = new AtomicInteger();
  }
}
