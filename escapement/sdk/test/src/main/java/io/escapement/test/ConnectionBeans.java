package io.escapement.test;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.context.TestComponent;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.ClassUtils;

/**
 * Spring Boot prefers a {@code ConnectionDetails} bean to properties. If the application has one,
 * this adds a primary one with the test's properties. Those of {@code @ServiceConnection} and of a
 * {@code @TestConfiguration} stay.
 */
record ConnectionBeans(ConfigurableListableBeanFactory beans, Environment environment) {

  private static final String BOOT = "org.springframework.boot.";

  private static final Map<String, String> PROPERTIES =
      Map.of(
          "getJdbcUrl", "spring.datasource.url",
          "getUsername", "spring.datasource.username",
          "getPassword", "spring.datasource.password");

  void override() {
    Stream.of("Jdbc", "Flyway", "Liquibase", "Kafka")
        .flatMap(technology -> type(technology).stream())
        .forEach(this::override);
  }

  /** The brokers that Spring Boot gives to its clients. */
  Object brokers() {
    Class<?> type = type("Kafka").orElse(null);
    Object details = type == null ? null : beans.getBeanProvider(type).getIfUnique();
    return details == null
        ? environment.getRequiredProperty(BrokerProperties.BROKERS)
        : Objects.requireNonNull(new BeanWrapperImpl(details).getPropertyValue("bootstrapServers"));
  }

  /** Whether a {@code @TestConfiguration} defines the bean, or it is a test's component. */
  boolean isOfTheTest(String name) {
    Class<?> origin = origin(name);
    return origin != null && AnnotatedElementUtils.hasAnnotation(origin, TestComponent.class);
  }

  private <T> void override(Class<T> type) {
    List<String> all = List.of(beans.getBeanNamesForType(type, true, false));
    List<String> real = all.stream().filter(this::isOfTheApplication).toList();
    if (real.isEmpty()) {
      return;
    }
    real.forEach(name -> beans.getBeanDefinition(name).setPrimary(false));
    Optional<String> deliberate = all.stream().filter(name -> !real.contains(name)).findFirst();
    if (deliberate.isPresent()) {
      if (beans.containsBeanDefinition(deliberate.get())) {
        beans.getBeanDefinition(deliberate.get()).setPrimary(true);
      }
      return;
    }
    RootBeanDefinition own = new RootBeanDefinition(type, () -> fromProperties(type));
    own.setPrimary(true);
    ((BeanDefinitionRegistry) beans)
        .registerBeanDefinition("escapementTest" + type.getSimpleName(), own);
  }

  private boolean isOfTheApplication(String name) {
    Class<?> origin = origin(name);
    return origin != null && !origin.getName().startsWith(BOOT) && !isOfTheTest(name);
  }

  /** The class with the bean's {@code @Bean} method, or else its own. */
  private @Nullable Class<?> origin(String name) {
    if (!beans.containsBeanDefinition(name)) {
      return null;
    }
    BeanDefinition definition = beans.getBeanDefinition(name);
    MethodMetadata method =
        definition instanceof AnnotatedBeanDefinition annotated
            ? annotated.getFactoryMethodMetadata()
            : null;
    String origin = method == null ? definition.getBeanClassName() : method.getDeclaringClassName();
    return origin == null ? null : ClassUtils.resolveClassName(origin, beans.getBeanClassLoader());
  }

  private <T> T fromProperties(Class<T> type) {
    InvocationHandler getters =
        (proxy, method, arguments) ->
            method.isDefault()
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : switch (method.getName()) {
                  case "toString" -> "the test's " + type.getSimpleName();
                  case "hashCode" -> type.hashCode();
                  case "equals" -> proxy.getClass().isInstance(arguments[0]);
                  case "getBootstrapServers" ->
                      List.of(environment.getRequiredProperty(BrokerProperties.BROKERS).split(","));
                  default ->
                      environment.getProperty(
                          Objects.requireNonNull(
                              PROPERTIES.get(method.getName()), method.getName()));
                };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, getters));
  }

  /** Its package differs between Spring Boot 3.5 and 4. */
  private Optional<Class<?>> type(String technology) {
    String folder = technology.toLowerCase(Locale.ROOT);
    ClassLoader loader = beans.getBeanClassLoader();
    return Stream.of(folder + ".autoconfigure.", "autoconfigure." + folder + ".")
        .map(place -> BOOT + place + technology + "ConnectionDetails")
        .filter(name -> ClassUtils.isPresent(name, loader))
        .findFirst()
        .map(name -> ClassUtils.resolveClassName(name, loader));
  }
}
