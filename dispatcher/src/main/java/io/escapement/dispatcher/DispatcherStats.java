package io.escapement.dispatcher;

import java.util.List;
import java.util.Map;

/**
 * The state of a dispatcher, and its counters since it started.
 *
 * @param state RUNNING, DEGRADED (a loop fails and is retried), WAITING (the database can't be
 *     reached; other dispatchers get the slots meanwhile) or STOPPING
 * @param slots slots owned, of 256 for each queue
 * @param timers known tasks that are not due yet
 * @param ready due tasks that wait to be claimed; a lower bound, because those of one tenant, kind
 *     and channel count once
 * @param throttled due tasks that wait for a limit, or for a channel that fails; counted likewise
 * @param inHand tasks in flight
 * @param claimed attempts started
 * @param done tasks completed
 * @param retried attempts that failed or were handed back, and whose task is retried
 * @param ended tasks that failed, were cancelled, or wait for an operator
 * @param late results refused because the attempt was no longer valid
 * @param notDue claims that came too early by the database's clock, or before a stored command
 * @param leasesLost leases lost while the task was in flight
 * @param stuckHandlers handlers that still run after their lease was lost
 * @param overdueCalls calls that still run after their timeout
 * @param outages channels and servers that fail and are not called for now
 * @param clockErrorMillis how far behind the database's clock this process may be
 * @param noHandler queues, kinds and channels with due tasks that this process can't run
 * @param troubles the last error of each failing loop
 */
public record DispatcherStats(
    String state,
    int slots,
    int timers,
    int ready,
    int throttled,
    int inHand,
    long claimed,
    long done,
    long retried,
    long ended,
    long late,
    long notDue,
    long leasesLost,
    int stuckHandlers,
    int overdueCalls,
    List<String> outages,
    double clockErrorMillis,
    List<String> noHandler,
    Map<String, String> troubles) {}
