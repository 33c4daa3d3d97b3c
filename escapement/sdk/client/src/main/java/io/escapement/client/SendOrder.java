package io.escapement.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Keeps requests and commands with the same source and id in the order of their calls.
 *
 * <p>A command is sent as soon as the producer has all its predecessors. It does not wait for their
 * receipts, because it must be in Kafka in time even if ingest is behind. So its request may still
 * be refused. After a cancellation, the request is then not sent again; a rescheduling is repeated
 * behind it. A command gets its answer when all its predecessors are decided.
 *
 * <p>Kafka keeps the order only within a partition. So a command without a partition key gets its
 * predecessor's. An entry with another key than an earlier command waits for that command's answer.
 *
 * <p>Thread-safe. Its lock is taken before that of a {@link Pending}; callbacks run without it.
 */
final class SendOrder {

  private static final class Entry {
    /** Its caller is still blocked, so it only keeps its position. */
    boolean reserved;

    boolean begun;
    boolean precedesRequest;
    boolean followsAccepted;
    boolean followsWithdrawn;

    /** A predecessor of this rescheduling was sent again after it. */
    boolean overtaken;

    boolean repeated;
  }

  /** The undecided requests and commands with one source and id. */
  private static final class Sequence {
    final Map<Pending, Entry> entries = new LinkedHashMap<>();
    int commands;
  }

  private final Map<Pending.Target, Sequence> sequences = new HashMap<>();
  private final Consumer<Pending> begin;

  /** {@code begin} is called when it is the turn of one that had to wait. It must not block. */
  SendOrder(Consumer<Pending> begin) {
    this.begin = begin;
  }

  /** Keeps the position of a request whose caller may be blocked before it calls {@link #add}. */
  synchronized void reserve(Pending request) {
    if (request.target != null) {
      entry(sequences.computeIfAbsent(request.target, target -> new Sequence()), request).reserved =
          true;
    }
  }

  private static Entry entry(Sequence sequence, Pending pending) {
    if (!pending.isCommand && sequence.commands > 0 && !sequence.entries.containsKey(pending)) {
      sequence.entries.values().forEach(before -> before.precedesRequest = true);
    }
    return sequence.entries.computeIfAbsent(pending, same -> new Entry());
  }

  /** Returns true if the caller is to send it now. */
  boolean add(Pending pending) {
    if (pending.target == null) {
      return true;
    }
    List<Pending> withdrawn = List.of();
    synchronized (this) {
      if (pending.isFinal()) {
        return false;
      }
      Sequence sequence = sequences.computeIfAbsent(pending.target, target -> new Sequence());
      if (pending.request().is(Commands.CANCEL)) {
        withdrawn = sequence.entries.keySet().stream().filter(one -> !one.isCommand).toList();
        withdrawn.forEach(Pending::withdraw);
      }
      if (pending.isCommand && pending.partitionKey == null) {
        sequence.entries.keySet().forEach(before -> pending.partitionKey = before.partitionKey);
      }
      Entry entry = entry(sequence, pending);
      entry.reserved = false;
      sequence.commands += pending.isCommand ? 1 : 0;
      if (sequence.commands == 0) {
        entry.begun = true;
        return true;
      }
    }
    withdrawn.forEach(Pending::endIfWithdrawn);
    changed(pending);
    return false;
  }

  /** To be called before a refused request is passed to the producer again. */
  synchronized void sendingAgain(Pending request) {
    Sequence sequence = sequences.get(request.target);
    if (sequence == null || sequence.commands == 0) {
      return;
    }
    boolean behind = false;
    for (Map.Entry<Pending, Entry> one : sequence.entries.entrySet()) {
      if (behind) {
        overtake(one.getKey(), one.getValue());
      }
      behind |= one.getKey().equals(request);
    }
  }

  private static void overtake(Pending pending, Entry entry) {
    entry.overtaken |= entry.begun && pending.request().is(Commands.RESCHEDULE);
  }

  /** To be called when one was passed to the producer, got a receipt or has ended. */
  void changed(Pending pending) {
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      Sequence sequence = sequences.get(pending.target);
      if (sequence == null) {
        return;
      }
      if (sequence.commands > 0) {
        advance(sequence, actions);
      } else if (pending.isFinal()) {
        sequence.entries.remove(pending);
      }
      if (sequence.entries.isEmpty()) {
        sequences.remove(pending.target);
      }
    }
    actions.forEach(Runnable::run);
  }

  private void advance(Sequence sequence, List<Runnable> actions) {
    // These describe the predecessors of the current entry.
    boolean allFinal = true;
    boolean requestsSent = true;
    boolean commandsSent = true;
    boolean accepted = false;
    boolean withdrawn = false;
    boolean repeated = false;
    Pending openCommand = null;
    boolean samePartition = true;
    Iterator<Map.Entry<Pending, Entry>> entries = sequence.entries.entrySet().iterator();
    while (entries.hasNext()) {
      Map.Entry<Pending, Entry> next = entries.next();
      Pending pending = next.getKey();
      Entry entry = next.getValue();
      entry.followsAccepted |= accepted;
      entry.followsWithdrawn |= withdrawn;
      if (repeated) {
        overtake(pending, entry);
      }
      boolean isFinal = pending.isFinal();
      samePartition &=
          openCommand == null || Objects.equals(openCommand.partitionKey, pending.partitionKey);
      boolean turn =
          !isFinal && commandsSent && samePartition && (requestsSent || !pending.isCommand);
      Receipt results = pending.commandResults();
      if (turn && !entry.begun && !entry.reserved) {
        entry.begun = true;
        actions.add(() -> begin.accept(pending));
      } else if (turn && results != null) {
        // A replayed command gets its old results, although its request may have arrived since.
        // But a repetition must not affect a request that was submitted after the command.
        boolean outdated =
            entry.followsAccepted || (results instanceof Receipt.Replay && !entry.precedesRequest);
        boolean missed = allFinal && Commands.foundNothing(results) && outdated && !entry.repeated;
        if (entry.overtaken || missed) {
          entry.overtaken = false;
          entry.repeated |= missed;
          repeated = true;
          pending.repeatCommand();
          actions.add(() -> begin.accept(pending));
        } else if (allFinal) {
          boolean ended = entry.followsWithdrawn && pending.request().is(Commands.CANCEL);
          actions.add(() -> pending.finish(ended ? Commands.afterWithdrawal(results) : results));
          isFinal = true;
        }
      }
      if (isFinal) {
        accepted |= !pending.isCommand && pending.isAccepted();
        withdrawn |= pending.endedWithdrawn();
        sequence.commands -= pending.isCommand ? 1 : 0;
        entries.remove();
      } else {
        allFinal = false;
        openCommand = pending.isCommand ? pending : openCommand;
        boolean sent = pending.isWithProducer();
        requestsSent &= sent || pending.isCommand;
        commandsSent &= sent || !pending.isCommand;
      }
    }
  }
}
