package io.escapement.spring;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.config.ConfigException;
import io.escapement.tasks.Jackson2Codec;
import io.escapement.tasks.Jackson3Codec;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.PayloadCodec;
import io.escapement.tasks.TenantResolver;
import io.escapement.tasks.TimeShift;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.context.ApplicationContext;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.json.JsonMapper;

/** Reads the properties {@code escapement.tasks.*}, and finds the application's JSON mapper. */
final class TaskSettings {

  private static final String NAME = "spring.application.name";
  private static final String PREFIX = "escapement.tasks.";

  private TaskSettings() {}

  static JdbcTasks.Builder builder(ApplicationContext context) {
    Environment environment = context.getEnvironment();
    String name = environment.getProperty(NAME, environment.getProperty(PREFIX + "source", ""));
    if (name.isBlank()) {
      throw new ConfigException(
          NAME + " is not set; set it, because the application's tasks are stored under its name");
    }
    JdbcTasks.Builder builder;
    try {
      builder = JdbcTasks.builder(name);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(NAME + ": " + e.getMessage(), e);
    }
    apply(environment, "source", builder::source);
    apply(environment, "queue", builder::queue);
    apply(environment, "tenant", builder::tenant);
    codec(context).ifPresent(builder::codec);
    context.getBeanProvider(TimeShift.class).ifAvailable(builder::timeShift);
    return builder;
  }

  /** For the application's own calls. It knows as which types some methods read their records. */
  static JdbcTasks.Builder builder(ApplicationContext context, List<BeanMethod> methods) {
    JdbcTasks.Builder builder = builder(context);
    // Looked up late, because the resolver may need a bean that injects Tasks.
    Supplier<TenantResolver> tenants =
        SingletonSupplier.of(
            () -> context.getBeanProvider(TenantResolver.class).getIfAvailable(() -> () -> null));
    builder.tenantResolver(() -> tenants.get().currentTenant());
    for (BeanMethod method : methods) {
      ResolvableType first = method.parameter(0);
      ResolvableType payload = first.toClass() == List.class ? first.getGeneric(0) : first;
      if (payload.toClass().isRecord() && !(method.annotation() instanceof OnQuery)) {
        // The method may be inherited from a generic class.
        Type type = GenericTypeResolver.resolveType(payload.getType(), method.beanClass());
        builder.payloadType(type instanceof ParameterizedType ? type : payload.toClass());
      }
    }
    return builder;
  }

  private static void apply(Environment environment, String name, Consumer<String> setter) {
    try {
      Optional.ofNullable(environment.getProperty(PREFIX + name)).ifPresent(setter);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(PREFIX + name + ": " + e.getMessage(), e);
    }
  }

  private static Optional<PayloadCodec> codec(ApplicationContext context) {
    return Optional.ofNullable(context.getBeanProvider(PayloadCodec.class).getIfAvailable())
        .or(
            () ->
                ClassUtils.isPresent(
                        "tools.jackson.databind.json.JsonMapper", context.getClassLoader())
                    ? Jackson3Mapper.codec(context)
                    : Optional.empty())
        .or(
            () ->
                ClassUtils.isPresent(
                        "com.fasterxml.jackson.databind.ObjectMapper", context.getClassLoader())
                    ? Jackson2Mapper.codec(context)
                    : Optional.empty());
  }

  /** Loaded only if the application has Jackson 2. */
  private static final class Jackson2Mapper {
    static Optional<PayloadCodec> codec(ApplicationContext context) {
      return Optional.ofNullable(context.getBeanProvider(ObjectMapper.class).getIfUnique())
          // Mappers for XML and YAML are subclasses.
          .filter(
              mapper -> JsonFactory.FORMAT_NAME_JSON.equals(mapper.getFactory().getFormatName()))
          .map(Jackson2Codec::new);
    }
  }

  /** Loaded only if the application has Jackson 3. */
  private static final class Jackson3Mapper {
    static Optional<PayloadCodec> codec(ApplicationContext context) {
      return Optional.ofNullable(context.getBeanProvider(JsonMapper.class).getIfUnique())
          .map(Jackson3Codec::new);
    }
  }
}
