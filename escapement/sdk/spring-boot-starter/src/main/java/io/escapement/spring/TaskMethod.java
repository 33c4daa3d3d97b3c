package io.escapement.spring;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.config.ConfigException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.MethodIntrospector.MetadataLookup;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.stereotype.Component;
import org.springframework.util.ClassUtils;

/** An {@link OnTask} method with a valid signature. */
record TaskMethod(
    String beanName,
    Class<?> beanClass,
    Method method,
    Form form,
    Class<? extends Record> payload,
    OnTask settings) {

  enum Form {
    SINGLE,
    BATCH,
    SLOW_WORK_FIRST
  }

  private static final int MAX_TASKS_PER_TRANSACTION = 5_000;

  private static final List<String> RETRIES =
      List.of(
          "org.springframework.resilience.annotation.Retryable",
          "org.springframework.retry.annotation.Retryable",
          "io.github.resilience4j.retry.annotation.Retry");

  /** Looks at the types of all beans, and creates none. */
  static List<TaskMethod> findAll(ConfigurableListableBeanFactory beans) {
    List<TaskMethod> found = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      Class<?> type = ScopedProxyUtils.isScopedTarget(name) ? null : classOf(beans, name);
      if (type != null
          && !isSpringsOwn(type)
          && AnnotationUtils.isCandidateClass(type, OnTask.class)) {
        annotated(type).forEach(method -> found.add(of(name, type, method)));
      }
    }
    return found;
  }

  private static @Nullable Class<?> classOf(ConfigurableListableBeanFactory beans, String name) {
    try {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      return type == null ? null : ClassUtils.getUserClass(type);
    } catch (BeansException unresolvable) {
      return null;
    }
  }

  private static boolean isSpringsOwn(Class<?> type) {
    return type.getName().startsWith("org.springframework.")
        && !AnnotatedElementUtils.isAnnotated(type, Component.class);
  }

  private static List<Method> annotated(Class<?> type) {
    try {
      MetadataLookup<OnTask> lookup =
          method -> AnnotatedElementUtils.findMergedAnnotation(method, OnTask.class);
      return List.copyOf(MethodIntrospector.selectMethods(type, lookup).keySet());
    } catch (IllegalStateException unresolvable) {
      // A library's bean whose methods name classes that the application does not have.
      return List.of();
    }
  }

  private static TaskMethod of(String beanName, Class<?> type, Method method) {
    int count = method.getParameterCount();
    ResolvableType first = parameter(method, 0, type);
    boolean batch = first.toClass() == List.class;
    Class<?> payload = (batch ? first.getGeneric(0) : first).toClass();
    if (!payload.isRecord() || payload == Task.class) {
      throw refusal(
          type, method, "its first parameter must be a record with @TaskKind, or a List of them");
    }
    if (count > 2 || (count == 2 && !is(parameter(method, 1, type), Task.class, batch))) {
      throw refusal(
          type,
          method,
          "its only other parameter may be " + named("io.escapement.api.Task", batch));
    }
    ResolvableType result = ResolvableType.forMethodReturnType(method, type);
    boolean slow = !batch && result.toClass() == InTransaction.class;
    if (!slow && result.toClass() != void.class && !is(result, HandlerResult.class, batch)) {
      throw refusal(
          type,
          method,
          "it must return void%s or %s"
              .formatted(batch ? "" : ", InTransaction", named("HandlerResult", batch)));
    }
    if (Modifier.isStatic(method.getModifiers())) {
      throw refusal(type, method, "it must not be static");
    }
    if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(type, Async.class)) {
      throw refusal(
          type, method, "with @Async, the task would be done before its work; remove @Async");
    }
    if (!slow && (retries(method) || retries(type))) {
      throw refusal(
          type,
          method,
          "a retry inside the task's transaction would repeat its writes; remove the annotation that retries, and set maxAttempts in @TaskKind");
    }
    OnTask settings =
        Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, OnTask.class));
    int shared = settings.tasksPerTransaction();
    if (shared < 0 || shared > MAX_TASKS_PER_TRANSACTION) {
      throw refusal(
          type, method, "tasksPerTransaction must be from 1 to " + MAX_TASKS_PER_TRANSACTION);
    }
    if (slow && shared > 1) {
      throw refusal(
          type,
          method,
          "with InTransaction, each task has its own transaction; remove tasksPerTransaction");
    }
    Form form = batch ? Form.BATCH : slow ? Form.SLOW_WORK_FIRST : Form.SINGLE;
    return new TaskMethod(beanName, type, method, form, payload.asSubclass(Record.class), settings);
  }

  private static boolean retries(AnnotatedElement element) {
    MergedAnnotations annotations = MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
    return RETRIES.stream().anyMatch(annotations::isPresent);
  }

  private static ResolvableType parameter(Method method, int index, Class<?> type) {
    return index < method.getParameterCount()
        ? ResolvableType.forMethodParameter(method, index, type)
        : ResolvableType.NONE;
  }

  private static boolean is(ResolvableType type, Class<?> element, boolean inList) {
    return inList
        ? type.toClass() == List.class && type.getGeneric(0).toClass() == element
        : type.toClass() == element;
  }

  private static String named(String element, boolean inList) {
    return inList ? "List<" + element + ">" : element;
  }

  ConfigException refusal(String why) {
    return refusal(beanClass, method, why);
  }

  private static ConfigException refusal(Class<?> type, Method method, String why) {
    return new ConfigException("@OnTask " + type.getName() + "." + method.getName() + ": " + why);
  }

  @Override
  public String toString() {
    return beanClass.getName() + "." + method.getName() + " of the bean '" + beanName + "'";
  }
}
