package io.escapement.dispatcher;

import io.escapement.api.TaskInterceptor;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * What an application adds to a dispatcher. Not in {@link DispatcherConfig}, which is public API.
 *
 * @param interceptors the first is the outermost
 * @param renamed maps the former names of kinds to their present ones
 * @param followedQueues asked once in each sweep interval; the dispatcher adds those that it does
 *     not serve yet
 * @param withKafka false: it takes no hints from Kafka, and serves no Kafka channels
 */
public record DispatcherOptions(
    List<TaskInterceptor> interceptors,
    Map<String, String> renamed,
    Supplier<Collection<String>> followedQueues,
    boolean withKafka) {

  static final DispatcherOptions NONE = new DispatcherOptions(List.of(), Map.of(), List::of);

  DispatcherOptions(
      List<TaskInterceptor> interceptors,
      Map<String, String> renamed,
      Supplier<Collection<String>> followedQueues) {
    this(interceptors, renamed, followedQueues, true);
  }
}
