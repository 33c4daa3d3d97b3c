package io.escapement.dispatcher;

/**
 * Calls an external system.
 *
 * @deprecated Use {@link io.escapement.api.Channel}.
 */
@Deprecated
public interface Channel extends AutoCloseable {

  String name();

  SendResult send(Call call) throws Exception;

  default boolean canQuery() {
    return false;
  }

  default QueryResult query(Call call) throws Exception {
    throw new UnsupportedOperationException("channel " + name() + " can't be asked");
  }

  default String destination(Call call) {
    return "";
  }

  @Override
  default void close() {}
}
