package io.escapement.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;

/** Finds the handlers and channels that jars on the class path name in their META-INF/services. */
public final class Extensions {

  private Extensions() {}

  /**
   * Creates one of each.
   *
   * @throws DispatcherException with one line that names the faulty entry and the fix
   */
  public static <S> List<S> load(Class<S> type) {
    List<S> found = new ArrayList<>();
    try {
      ServiceLoader.load(type).forEach(found::add);
    } catch (ServiceConfigurationError e) {
      throw new DispatcherException(
          e.getMessage()
              + "; correct META-INF/services/"
              + type.getName()
              + " in its jar, or remove the jar from handlers/");
    }
    return found;
  }
}
