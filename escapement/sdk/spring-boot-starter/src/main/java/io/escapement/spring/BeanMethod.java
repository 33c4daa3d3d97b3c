package io.escapement.spring;

import io.escapement.config.ConfigException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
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
import org.springframework.util.ReflectionUtils;

/** A bean's method with {@link OnTask}, {@link OnSend} or {@link OnQuery}. */
record BeanMethod(String beanName, Class<?> beanClass, Method method, Annotation annotation) {

  interface Invoker {
    /** Passes the second argument if the method takes it. Returns null if the method is void. */
    @Nullable Object call(Object payload, Object second) throws Exception;
  }

  private static final List<Class<? extends Annotation>> ANNOTATIONS =
      List.of(OnTask.class, OnSend.class, OnQuery.class);

  private static final List<String> RETRIES =
      List.of(
          "org.springframework.resilience.annotation.Retryable",
          "org.springframework.retry.annotation.Retryable",
          "io.github.resilience4j.retry.annotation.Retry");

  /** Looks at the types of all beans, and creates none. */
  static List<BeanMethod> findAll(ConfigurableListableBeanFactory beans) {
    List<BeanMethod> found = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      Class<?> type = ScopedProxyUtils.isScopedTarget(name) ? null : classOf(beans, name);
      if (type != null
          && !isSpringsOwn(type)
          && AnnotationUtils.isCandidateClass(type, ANNOTATIONS)) {
        annotated(type)
            .forEach(
                (method, all) ->
                    all.forEach(one -> found.add(new BeanMethod(name, type, method, one))));
      }
    }
    found.forEach(BeanMethod::check);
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

  private static Map<Method, List<Annotation>> annotated(Class<?> type) {
    try {
      MetadataLookup<List<Annotation>> lookup = BeanMethod::annotationsOf;
      return MethodIntrospector.selectMethods(type, lookup);
    } catch (IllegalStateException unresolvable) {
      // A library's bean whose methods name classes that the application does not have.
      return Map.of();
    }
  }

  private static @Nullable List<Annotation> annotationsOf(Method method) {
    MergedAnnotations all = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
    List<Annotation> ours =
        ANNOTATIONS.stream()
            .filter(all::isPresent)
            .<Annotation>map(type -> all.get(type).synthesize())
            .toList();
    return ours.isEmpty() ? null : ours;
  }

  private void check() {
    if (Modifier.isStatic(method.getModifiers())) {
      throw refusal("it must not be static");
    }
    if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)) {
      throw refusal("with @Async, the task would be done before its work; remove @Async");
    }
  }

  boolean retries() {
    return retries(method) || retries(beanClass);
  }

  private static boolean retries(AnnotatedElement element) {
    MergedAnnotations annotations = MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
    return RETRIES.stream().anyMatch(annotations::isPresent);
  }

  ResolvableType parameter(int index) {
    return index < method.getParameterCount()
        ? ResolvableType.forMethodParameter(method, index, beanClass)
        : ResolvableType.NONE;
  }

  ResolvableType result() {
    return ResolvableType.forMethodReturnType(method, beanClass);
  }

  /** Calls go through the bean's proxy. */
  Invoker on(Object bean) {
    return on(bean, false);
  }

  Invoker on(Object bean, boolean mayReturnNull) {
    Method target = invocable(bean);
    return (payload, second) -> {
      try {
        Object result =
            target.getParameterCount() == 1
                ? target.invoke(bean, payload)
                : target.invoke(bean, payload, second);
        if (result == null && !mayReturnNull && target.getReturnType() != void.class) {
          throw new IllegalStateException(this + " returned null");
        }
        return result;
      } catch (InvocationTargetException e) {
        ReflectionUtils.rethrowException(e.getTargetException());
        throw e;
      }
    };
  }

  private Method invocable(Object bean) {
    int modifiers = method.getModifiers();
    // Such a method would run on the proxy itself, whose fields are null.
    if (AopUtils.isCglibProxy(bean)
        && (Modifier.isFinal(modifiers) || Modifier.isPrivate(modifiers))) {
      throw refusal("the bean has a proxy, so the method must not be private or final");
    }
    try {
      Method found = AopUtils.selectInvocableMethod(method, bean.getClass());
      ReflectionUtils.makeAccessible(found);
      return found;
    } catch (IllegalStateException e) {
      throw refusal(
          "the bean's proxy has only the methods of its interfaces; declare the method in one, or"
              + " set spring.aop.proxy-target-class=true");
    }
  }

  ConfigException refusal(String why) {
    return new ConfigException(title() + ": " + why);
  }

  String title() {
    return "@%s %s.%s"
        .formatted(
            annotation.annotationType().getSimpleName(), beanClass.getName(), method.getName());
  }

  @Override
  public String toString() {
    return beanClass.getName() + "." + method.getName() + " of the bean '" + beanName + "'";
  }
}
