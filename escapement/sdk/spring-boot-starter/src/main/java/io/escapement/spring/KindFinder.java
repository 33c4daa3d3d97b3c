package io.escapement.spring;

import io.escapement.api.TaskHandler;
import io.escapement.config.ConfigException;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.JdbcTasks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/** Finds the kinds that an application defines, and checks that each has one handler. */
record KindFinder(ConfigurableApplicationContext context) {

  Map<Class<?>, DeclaredKind<?>> find(List<TaskMethod> methods, ApplicationChannels own) {
    List<Class<? extends Record>> sent = own.records();
    if (methods.isEmpty() && sent.isEmpty()) {
      return Map.of();
    }
    Map<Class<?>, DeclaredKind<?>> found = new HashMap<>();
    Map<String, String> owners = new HashMap<>();
    if (!methods.isEmpty()) {
      for (String name : context.getBeanNamesForType(TaskHandler.class)) {
        String kind = kindOf(name);
        if (kind != null) {
          owners.put(kind, "the bean '" + name + "'");
        }
      }
    }
    JdbcTasks.Builder builder =
        TaskSettings.builder(context, methods.stream().map(TaskMethod::source).toList());
    methods.forEach(method -> MethodSchedule.addTo(builder, method, context.getBeanFactory()));
    JdbcTasks withSchedules = builder.build();
    for (TaskMethod method : methods) {
      add(kind(withSchedules, method.payload()), method.source().toString(), found, owners);
    }
    for (ChannelMethod method : own.sends()) {
      add(kind(withSchedules, method.payload()), method.source().toString(), found, owners);
    }
    for (Class<? extends Record> type : sent) {
      if (!found.containsKey(type)) {
        add(kind(withSchedules, type), "the channel of " + type.getName(), found, owners);
      }
    }
    return found;
  }

  /** Returns null if the bean is not there yet, which is so only during the start. */
  private @Nullable String kindOf(String handlerBean) {
    return context.getBeanFactory().isCurrentlyInCreation(handlerBean)
            || !context.getBeanFactory().containsSingleton(handlerBean)
        ? null
        : context.getBean(handlerBean, TaskHandler.class).kind();
  }

  private static DeclaredKind<?> kind(JdbcTasks tasks, Class<? extends Record> type) {
    try {
      return tasks.kind(type);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
  }

  private static void add(
      DeclaredKind<?> kind,
      String owner,
      Map<Class<?>, DeclaredKind<?>> found,
      Map<String, String> owners) {
    String other = owners.put(kind.name(), owner);
    if (other != null) {
      throw new ConfigException(
          "kind '%s' has two handlers, %s and %s; remove one".formatted(kind.name(), other, owner));
    }
    found.put(kind.type(), kind);
  }
}
