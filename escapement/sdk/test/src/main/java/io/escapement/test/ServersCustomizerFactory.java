package io.escapement.test;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Finds {@link EscapementTest}. Spring calls it for all its tests, also without Spring Boot. */
final class ServersCustomizerFactory implements ContextCustomizerFactory {

  private static final boolean HAS_BOOT =
      ClassUtils.isPresent(
          "org.springframework.boot.test.context.SpringBootTest",
          ServersCustomizerFactory.class.getClassLoader());

  static @Nullable EscapementTest annotation(Class<?> testClass) {
    return HAS_BOOT
        ? TestContextAnnotationUtils.findMergedAnnotation(testClass, EscapementTest.class)
        : null;
  }

  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    EscapementTest test = annotation(testClass);
    return test == null
        ? null
        : new ServersCustomizer(List.of(test.sql()), List.of(test.stubChannels()));
  }
}
