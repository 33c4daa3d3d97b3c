package io.escapement.api;

/**
 * Calls an external system for the tasks of one channel. Declare in the ledger what the system
 * promises, with {@code define_channel} or, in Spring, {@code escapement.channels.NAME.contract}.
 *
 * <p>HTTP needs no class, only a file in the directory {@code dispatcher.channels}. For anything
 * else, implement this interface and name the class in {@code
 * META-INF/services/io.escapement.api.Channel} of its jar, where {@link java.util.ServiceLoader}
 * finds it.
 *
 * <p>One instance is called by many threads at once, each call on its own virtual thread. A call
 * that exceeds {@link Call#timeout} is interrupted and counts as {@link SendResult.Timeout},
 * whatever it returns later. Otherwise a call is only interrupted when the dispatcher stops and its
 * drain limit is over, not when its task is cancelled.
 */
public interface Channel extends AutoCloseable {

  /** The name under which the channel is defined in the ledger. */
  String name();

  /**
   * Makes the call and waits for its result. An exception counts as {@link SendResult.IoError}: the
   * call may have been accepted.
   */
  SendResult send(Call call) throws Exception;

  /** Whether {@link #query} is implemented. The contract {@code QUERYABLE} requires it. */
  default boolean canQuery() {
    return false;
  }

  /**
   * Asks the system whether an earlier call of the same task was accepted. An exception counts as
   * {@link QueryResult.Failed}.
   */
  default QueryResult query(Call call) throws Exception {
    throw new UnsupportedOperationException("channel " + name() + " does not support queries");
  }

  /**
   * The server that the call goes to, if the channel has more than one: when one fails, only calls
   * to that server are held back. Must return at once, because no timeout applies.
   */
  default String destination(Call call) {
    return "";
  }

  /** Called once, after the last call, when the dispatcher stops. */
  @Override
  default void close() {}
}
