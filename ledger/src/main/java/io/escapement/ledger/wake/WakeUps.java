package io.escapement.ledger.wake;

import io.escapement.ledger.Prelude;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The wake-ups that reach one process, as lines for {@link WakeUp#parse}. Any may be lost, repeated
 * or forged. Thread-safe.
 *
 * <p>An application shares it with the class loader of its embedded server, so it has only the
 * JDK's types and {@link Prelude}.
 */
public interface WakeUps {
  /**
   * Passes wake-ups to a receiver, until the result is run.
   *
   * @param receiver gets a line, and whether it comes from this process. It returns whether it will
   *     admit the line's requests at once. It must not block
   */
  Runnable subscribe(BiPredicate<String, Boolean> receiver);

  /**
   * Passes on the wake-ups of a transaction that this process has committed.
   *
   * @return whether a receiver will admit its requests at once
   */
  boolean deliver(String lines);

  /** Passes the arguments of {@link #offer} to a dispatcher, until the result is run. */
  Runnable takeOffers(BiPredicate<Set<String>, Prelude> dispatcher);

  /**
   * Asks this process's dispatchers to run an admission in the transaction of a claim.
   *
   * @param kinds those of its requests
   * @return whether one has tried. That transaction has ended by then
   */
  boolean offer(Set<String> kinds, Prelude admission);

  /** Whether the wake-ups of other processes arrive. */
  boolean isListening();
}
