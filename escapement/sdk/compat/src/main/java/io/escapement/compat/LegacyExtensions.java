package io.escapement.compat;

import io.escapement.dispatcher.Channel;
import io.escapement.dispatcher.Extensions;
import io.escapement.dispatcher.TaskHandler;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the handlers and channels on the class path that implement the deprecated interfaces. */
@SuppressWarnings("deprecation")
public final class LegacyExtensions {

  private static final Logger LOG = LoggerFactory.getLogger(LegacyExtensions.class);

  private LegacyExtensions() {}

  /** Whether there are any. Creates none. */
  public static boolean exist() {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return Stream.of(TaskHandler.class.getName(), Channel.class.getName())
        .anyMatch(name -> loader.getResource("META-INF/services/" + name) != null);
  }

  public static List<io.escapement.api.TaskHandler> handlers() {
    return load(TaskHandler.class).map(HandlerAdapters::adapt).toList();
  }

  public static List<io.escapement.api.Channel> channels() {
    return load(Channel.class).<io.escapement.api.Channel>map(ChannelAdapter::new).toList();
  }

  private static <S> Stream<S> load(Class<S> type) {
    List<S> found = Extensions.load(type);
    for (S one : found) {
      LOG.warn(
          "{} implements the deprecated {}; use io.escapement.api.{} instead",
          one.getClass().getName(),
          type.getName(),
          type.getSimpleName());
    }
    return found.stream();
  }
}
