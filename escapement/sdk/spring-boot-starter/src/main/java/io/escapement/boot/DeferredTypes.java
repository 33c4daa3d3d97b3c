package io.escapement.boot;

import java.util.Arrays;
import java.util.Set;

/** Return types whose work is not done when the method returns. */
public final class DeferredTypes {

  /** By name, because some are from optional libraries. */
  private static final Set<String> NAMES =
      Set.of(
          "java.lang.Runnable",
          "java.util.concurrent.Callable",
          "java.util.concurrent.CompletionStage",
          "java.util.concurrent.Flow$Publisher",
          "java.util.concurrent.Future",
          "java.util.stream.BaseStream",
          "kotlinx.coroutines.Job",
          "kotlinx.coroutines.flow.Flow",
          "org.reactivestreams.Publisher");

  private DeferredTypes() {}

  /** Whether it is one of them, or a subtype. */
  public static boolean includes(Class<?> type) {
    return NAMES.contains(type.getName())
        || (type.getSuperclass() != null && includes(type.getSuperclass()))
        || Arrays.stream(type.getInterfaces()).anyMatch(DeferredTypes::includes);
  }
}
