package io.escapement.spring;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.boot.DeferredTypes;
import io.escapement.config.ConfigException;
import java.util.List;
import org.springframework.core.ResolvableType;

/**
 * An {@link OnTask} method with a valid signature.
 *
 * @param returnsValues whether it returns results as values, among which null means none
 */
record TaskMethod(
    BeanMethod source,
    Form form,
    Class<? extends Record> payload,
    boolean returnsValues,
    OnTask settings) {

  enum Form {
    SINGLE,
    BATCH,
    SLOW_WORK_FIRST
  }

  private static final int MAX_TASKS_PER_TRANSACTION = 5_000;

  static List<TaskMethod> among(List<BeanMethod> methods) {
    return methods.stream()
        .filter(method -> method.annotation() instanceof OnTask)
        .map(TaskMethod::of)
        .toList();
  }

  private static TaskMethod of(BeanMethod source) {
    int count = source.method().getParameterCount();
    ResolvableType first = source.parameter(0);
    boolean batch = first.toClass() == List.class;
    Class<?> payload = (batch ? first.getGeneric(0) : first).toClass();
    if (!payload.isRecord() || payload == Task.class) {
      throw source.refusal(
          "its first parameter must be a record with @TaskKind, or a List of them");
    }
    if (count > 2 || (count == 2 && !is(source.parameter(1), Task.class, batch))) {
      throw source.refusal(
          "its only other parameter may be " + named("io.escapement.api.Task", batch));
    }
    ResolvableType result = source.result();
    boolean slow = !batch && result.toClass() == InTransaction.class;
    boolean values =
        !slow && result.toClass() != void.class && !is(result, HandlerResult.class, batch);
    if (values && batch && result.toClass() != List.class) {
      throw source.refusal("it must return void, or a List with one result for each task");
    }
    Class<?> value = (batch ? result.getGeneric(0) : result).toClass();
    if (values && (value == Object.class || isDeferred(value))) {
      throw source.refusal(
          "%s can't be a result; finish the work in the method, and return void or a type such as a record"
              .formatted(value.getSimpleName()));
    }
    if (!slow && source.retries()) {
      throw source.refusal(
          "a retry inside the task's transaction would repeat its writes; remove the annotation that retries, and set maxAttempts in @TaskKind");
    }
    OnTask settings = (OnTask) source.annotation();
    int shared = settings.tasksPerTransaction();
    if (shared < 0 || shared > MAX_TASKS_PER_TRANSACTION) {
      throw source.refusal("tasksPerTransaction must be from 1 to " + MAX_TASKS_PER_TRANSACTION);
    }
    if (slow && shared > 1) {
      throw source.refusal(
          "with InTransaction, each task has its own transaction; remove tasksPerTransaction");
    }
    if (settings.acrossTenants() && !batch && shared <= 1) {
      throw source.refusal(
          "acrossTenants needs shared transactions; set tasksPerTransaction, or remove it");
    }
    Form form = batch ? Form.BATCH : slow ? Form.SLOW_WORK_FIRST : Form.SINGLE;
    return new TaskMethod(source, form, payload.asSubclass(Record.class), values, settings);
  }

  private static boolean isDeferred(Class<?> type) {
    return InTransaction.class.isAssignableFrom(type) || DeferredTypes.includes(type);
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
    return source.refusal(why);
  }
}
