package io.escapement.dispatcher;

import io.escapement.ledger.Kind;
import io.escapement.ledger.dispatch.DispatchLedger;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports handlers and channels that get no tasks because the login may not claim their kinds. The
 * ledger hides such tasks, so nothing else would show the mistake.
 */
final class GrantWatch {

  static final String FAILURE = "not_granted";

  private static final Logger LOG = LoggerFactory.getLogger(GrantWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration INTERVAL_WHILE_DENIED = Duration.ofSeconds(1);

  private final DispatchLedger ledger;
  private final String login;
  private final Set<String> handledKinds;
  private final Set<String> formerNames;
  private final Set<String> channels;
  private volatile Optional<String> trouble = Optional.empty();

  GrantWatch(
      DispatchLedger ledger,
      String login,
      Set<String> handledKinds,
      Set<String> formerNames,
      Set<String> channels) {
    this.ledger = ledger;
    this.login = login;
    this.handledKinds = handledKinds;
    this.formerNames = formerNames;
    this.channels = channels;
  }

  /** From any thread. */
  Optional<String> trouble() {
    return trouble;
  }

  /** Asks the ledger; returns how long to wait before the next time. */
  Duration runOnce() {
    TreeSet<String> denied = new TreeSet<>(ledger.deniedKinds(handledKinds));
    List<Kind> kinds = channels.isEmpty() && denied.isEmpty() ? List.of() : ledger.kinds();
    // A newer ledger may never have had a former name.
    denied.removeIf(
        name ->
            formerNames.contains(name) && kinds.stream().map(Kind::name).noneMatch(name::equals));
    Set<String> allDenied = ledger.deniedKinds(kinds.stream().map(Kind::name).toList());
    for (String channel : channels) {
      // Report a channel only if all its kinds are denied: some may belong to other services.
      List<String> users =
          kinds.stream().filter(kind -> kind.channels().contains(channel)).map(Kind::name).toList();
      if (allDenied.containsAll(users)) {
        denied.addAll(users);
      }
    }
    if (denied.isEmpty()) {
      trouble = Optional.empty();
      return INTERVAL;
    }
    String line =
        "the login %s may not claim %s, so this process does not run them; an operator can allow it: select escapement.grant_kind('%s', '%s')"
            .formatted(login, denied, login, denied.first());
    if (!trouble.equals(Optional.of(line))) {
      trouble = Optional.of(line);
      LOG.error("{}: {}", FAILURE, line);
    }
    return INTERVAL_WHILE_DENIED;
  }
}
