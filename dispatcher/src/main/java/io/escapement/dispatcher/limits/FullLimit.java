package io.escapement.dispatcher.limits;

import io.escapement.ledger.dispatch.ClaimAnswer.Limited.Scope;
import io.escapement.ledger.dispatch.Lane;

/**
 * A limit over all dispatchers that has refused a task: when to ask it again, and with how many
 * tasks. That number doubles while none is refused, and falls to a few while all are.
 */
final class FullLimit {

  /** The scope and name of a limit. */
  record Name(Scope scope, String name) {

    static Name of(Scope scope, String tenant, Lane lane) {
      return new Name(
          scope,
          switch (scope) {
            case TENANT -> tenant;
            case KIND -> lane.kind();
            case CHANNEL -> lane.channel();
          });
    }
  }

  /** More than one, so that a task that another dispatcher has taken costs no round trip. */
  private static final int MIN_OFFER = 4;

  private long retryNanos;
  private long lastTurn;
  private int offer = MIN_OFFER;

  // Of the current claim.
  private int offered;
  private int refused;

  long retryNanos() {
    return retryNanos;
  }

  boolean takesOffer(long nowNanos) {
    return nowNanos - retryNanos >= 0 && offered < offer;
  }

  /** The driver's turn in which it was last offered a task. */
  long lastTurn() {
    return lastTurn;
  }

  void offered(long turn) {
    lastTurn = turn;
    offered++;
  }

  void refused(long retryNanos) {
    this.retryNanos = retryNanos;
    refused++;
  }

  /** A task of this process has given up its place. */
  void placeFreed(long nowNanos) {
    retryNanos = nowNanos;
    offer++;
  }

  void claimEnded() {
    offer = Math.max(Math.max(MIN_OFFER, 2 * (offered - refused)), refused > 0 ? offer / 2 : offer);
    offered = 0;
    refused = 0;
  }
}
