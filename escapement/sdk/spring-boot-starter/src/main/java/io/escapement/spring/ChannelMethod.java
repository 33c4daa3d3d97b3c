package io.escapement.spring;

import io.escapement.api.Call;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.tasks.TaskKind;
import java.util.List;

/** An {@link OnSend} or {@link OnQuery} method with a valid signature. */
record ChannelMethod(
    BeanMethod source, Class<? extends Record> payload, String channel, boolean takesCall) {

  static List<ChannelMethod> among(List<BeanMethod> methods, Class<?> annotation) {
    return methods.stream()
        .filter(method -> annotation.isInstance(method.annotation()))
        .map(ChannelMethod::of)
        .toList();
  }

  private static ChannelMethod of(BeanMethod source) {
    Class<?> payload = source.parameter(0).toClass();
    TaskKind kind = payload.getAnnotation(TaskKind.class);
    if (!payload.isRecord() || kind == null || kind.channel().isEmpty()) {
      throw source.refusal(
          "its first parameter must be a record with @TaskKind(value = \"KIND\", channel = \"NAME\")");
    }
    int count = source.method().getParameterCount();
    Class<?> second = source.parameter(1).toClass();
    if (count > 2 || (count == 2 && second != Task.class && second != Call.class)) {
      throw source.refusal("its only other parameter may be io.escapement.api.Task or Call");
    }
    Class<?> result = source.result().toClass();
    if (source.annotation() instanceof OnQuery) {
      if (!QueryResult.class.isAssignableFrom(result)) {
        throw source.refusal("it must return QueryResult");
      }
    } else if (result != void.class && !SendResult.class.isAssignableFrom(result)) {
      throw source.refusal("it must return void or SendResult");
    } else if (source.retries()) {
      throw source.refusal(
          "a retry could repeat an accepted call; remove the annotation that retries, and return"
              + " SendResult.Refused if nothing was sent");
    }
    return new ChannelMethod(
        source, payload.asSubclass(Record.class), kind.channel(), second == Call.class);
  }
}
