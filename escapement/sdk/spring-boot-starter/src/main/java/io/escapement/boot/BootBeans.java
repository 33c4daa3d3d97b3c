package io.escapement.boot;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.InvalidPropertyException;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Finds and reads beans by name: their types are optional, and differ between Boot 3.5 and 4. */
record BootBeans(ApplicationContext context) {
  /** The only or primary bean of a type of Boot's auto-configuration. */
  Optional<Object> of(String technology, String type) {
    return Stream.of(technology + ".autoconfigure.", "autoconfigure." + technology + ".")
        .flatMap(place -> provider("org.springframework.boot." + place + type))
        .findFirst()
        .map(ObjectProvider::getIfUnique);
  }

  List<Object> all(String type) {
    return provider(type).<Object>flatMap(ObjectProvider::stream).toList();
  }

  private Stream<ObjectProvider<?>> provider(String type) {
    ClassLoader loader = context.getClassLoader();
    return ClassUtils.isPresent(type, loader)
        ? Stream.of(context.getBeanProvider(ClassUtils.resolveClassName(type, loader)))
        : Stream.empty();
  }

  /** Returns null also if the bean lacks the property, or its getter refuses. */
  static @Nullable Object read(Object bean, String property) {
    try {
      return PropertyAccessorFactory.forBeanPropertyAccess(bean).getPropertyValue(property);
    } catch (InvalidPropertyException unreadable) {
      return null;
    }
  }
}
