package io.escapement.dispatcher.kafka;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads what the ledger's function record_address() says about a claimed record. */
final class RecordAddress {
  /** A process's name has a random number, and its leases' owners begin with that name. */
  private static final Pattern PROCESS = Pattern.compile("/([0-9a-f]{16})(?:/|$)");

  /**
   * Four pairs of producers. A process fences another by these ids, so a later version can't use
   * more.
   */
  private static final int PRODUCERS = 8;

  /**
   * A record's position among those of its key.
   *
   * @param predecessor the last earlier task that had not ended at the claim
   */
  record KeyPosition(long key, Instant due, @Nullable Long predecessor) {}

  /** An attempt that may have published its record. {@code owner} is that of its lease. */
  record InDoubt(String owner, Instant claimedAt) {}

  private RecordAddress() {}

  /** Null if the record has no key. */
  static @Nullable KeyPosition ofSend(ClaimedTask claimed) {
    String address = claimed.address();
    if (address == null) {
      return null;
    }
    String[] parts = address.split(" ", 3);
    return new KeyPosition(
        Long.parseLong(parts[0]),
        instant(parts[1]),
        parts.length > 2 ? Long.valueOf(parts[2]) : null);
  }

  /** Null unless a dispatcher has made that attempt. */
  static @Nullable InDoubt ofQuery(ClaimedTask claimed) {
    String address = claimed.address();
    if (address == null || !PROCESS.matcher(address).find()) {
      return null;
    }
    String[] parts = address.split(" ", 2);
    return new InDoubt(parts[1], instant(parts[0]));
  }

  /** The transactional ids of a process, given its name or the owner of one of its leases. */
  static List<String> transactionalIds(TopicNames topics, String owner) {
    String id =
        topics.prefix()
            + "-publisher-"
            + PROCESS.matcher(owner).results().findFirst().orElseThrow().group(1);
    return IntStream.range(0, PRODUCERS).mapToObj(number -> id + "-" + number).toList();
  }

  private static Instant instant(String micros) {
    return Instant.EPOCH.plus(Long.parseLong(micros), ChronoUnit.MICROS);
  }
}
