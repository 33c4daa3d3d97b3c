package io.escapement.ledger.wake;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Prelude;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Has one listening connection while anybody is subscribed. */
public final class ProcessWakeUps implements WakeUps {
  /** A listener that is still connecting ends by itself. */
  private static final Duration STOP_LIMIT = Duration.ofSeconds(1);

  private static final int MAX_ECHOES = 64;

  private final LedgerConfig direct;
  private final Duration heartbeat;
  private final List<BiPredicate<String, Boolean>> receivers = new CopyOnWriteArrayList<>();
  private final List<BiPredicate<Set<String>, Prelude>> dispatchers = new CopyOnWriteArrayList<>();

  /** The latest lines of this process, which come back as notifications. */
  private final SequencedSet<String> echoes = new LinkedHashSet<>();

  private volatile @Nullable Listener listener;
  private @Nullable Loop loop;

  /** Connects at the first subscription. Behind a pooler in transaction mode, it hears nothing. */
  public ProcessWakeUps(LedgerConfig direct) {
    this(direct, Duration.ofSeconds(10));
  }

  ProcessWakeUps(LedgerConfig direct, Duration heartbeat) {
    this.direct = direct;
    this.heartbeat = heartbeat;
  }

  @Override
  public synchronized Runnable subscribe(BiPredicate<String, Boolean> receiver) {
    receivers.add(receiver);
    if (loop == null) {
      Listener started = new Listener(direct, heartbeat, this::heard);
      listener = started;
      loop = new Loops(System::nanoTime).start("escapement-listener", started);
    }
    return () -> unsubscribe(receiver);
  }

  private synchronized void unsubscribe(BiPredicate<String, Boolean> receiver) {
    receivers.remove(receiver);
    if (receivers.isEmpty() && loop != null) {
      loop.stop();
      loop.awaitEnd(STOP_LIMIT);
      loop = null;
      listener = null;
    }
  }

  @Override
  public boolean deliver(String lines) {
    boolean admits = false;
    for (String line : lines.lines().toList()) {
      synchronized (echoes) {
        // Unlike the others, a line without a transaction or a task can come again with new
        // meaning.
        if (line.startsWith("requests ") || line.contains(":")) {
          echoes.add(line);
        }
        if (echoes.size() > MAX_ECHOES) {
          echoes.removeFirst();
        }
      }
      admits |= pass(line, true);
    }
    return admits;
  }

  private void heard(String line) {
    synchronized (echoes) {
      if (echoes.remove(line)) {
        return;
      }
    }
    pass(line, false);
  }

  private boolean pass(String line, boolean own) {
    TaskEnds.receive(line);
    boolean admits = false;
    for (BiPredicate<String, Boolean> receiver : receivers) {
      admits |= receiver.test(line, own);
    }
    return admits;
  }

  @Override
  public Runnable takeOffers(BiPredicate<Set<String>, Prelude> dispatcher) {
    dispatchers.add(dispatcher);
    return () -> dispatchers.remove(dispatcher);
  }

  @Override
  public boolean offer(Set<String> kinds, Prelude admission) {
    return dispatchers.stream().anyMatch(dispatcher -> dispatcher.test(kinds, admission));
  }

  @Override
  public boolean isListening() {
    Listener current = listener;
    return current != null && current.isListening();
  }
}
