package io.escapement.boot;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.InvalidPropertyException;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactoryUtils;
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

  List<?> all(String type) {
    ClassLoader loader = context.getClassLoader();
    return ClassUtils.isPresent(type, loader)
        ? all(ClassUtils.resolveClassName(type, loader))
        : List.of();
  }

  <T> List<T> all(Class<T> type) {
    return Stream.of(
            BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, type, false, true))
        .flatMap(name -> unlessCircular(() -> context.getBean(name, type)).stream())
        .toList();
  }

  <T> Optional<T> primary(Class<T> type) {
    return unlessCircular(() -> context.getBeanProvider(type).getIfUnique());
  }

  /**
   * Empty for a circular dependency: a bean that is built from Escapement's settings can't supply
   * them.
   */
  private static <T> Optional<T> unlessCircular(Supplier<@Nullable T> bean) {
    try {
      return Optional.ofNullable(bean.get());
    } catch (BeanCreationException e) {
      if (e.contains(BeanCurrentlyInCreationException.class)) {
        return Optional.empty();
      }
      throw e;
    }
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
