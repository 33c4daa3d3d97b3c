package io.escapement.ledger.dispatch;

/**
 * A due task that was not claimed, because it may have killed its process.
 *
 * @param lostLeases how many of its leases in a row have expired without a report
 * @param lastChance whether it would be given up or parked after losing one more
 */
public record Suspect(long task, Lane lane, int lostLeases, boolean lastChance)
    implements ScreenedClaim {}
