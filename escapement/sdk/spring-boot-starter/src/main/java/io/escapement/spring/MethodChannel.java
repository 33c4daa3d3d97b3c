package io.escapement.spring;

import io.escapement.api.Call;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.api.Snooze;
import io.escapement.dispatcher.execution.SnoozingChannel;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.UnreadablePayloadException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes each call of a channel to the {@link OnSend} or {@link OnQuery} method of its kind. */
final class MethodChannel implements SnoozingChannel {

  private static final Logger LOG = LoggerFactory.getLogger(MethodChannel.class);
  private static final Duration WITHOUT_METHOD = Duration.ofMinutes(1);

  record KindMethod(DeclaredKind<?> kind, BeanMethod.Invoker invoker, boolean takesCall) {
    @Nullable Object call(Record payload, Call call) throws Exception {
      return invoker.call(payload, takesCall ? call : call.task());
    }
  }

  private final String name;
  private final Map<String, KindMethod> sends;
  private final Map<String, KindMethod> queries;
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  /** The maps are by the name of the kind. */
  MethodChannel(String name, Map<String, KindMethod> sends, Map<String, KindMethod> queries) {
    this.name = name;
    this.sends = sends;
    this.queries = queries;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public SendResult send(Call call) throws Exception {
    KindMethod method = methodFor(call, sends);
    Record payload;
    try {
      payload = method.kind().read(call.task());
    } catch (UnreadablePayloadException e) {
      return new SendResult.Rejected(String.valueOf(e.getMessage()));
    }
    return method.call(payload, call) instanceof SendResult result
        ? result
        : new SendResult.Accepted(null);
  }

  @Override
  public boolean canQuery() {
    return queries.keySet().containsAll(sends.keySet());
  }

  @Override
  public QueryResult query(Call call) throws Exception {
    KindMethod method = methodFor(call, queries);
    return (QueryResult) Objects.requireNonNull(method.call(method.kind().read(call.task()), call));
  }

  /**
   * A process claims all kinds of its channels, including kinds that only a newer instance knows.
   */
  private KindMethod methodFor(Call call, Map<String, KindMethod> methods) {
    String kind = call.task().kind();
    KindMethod method = methods.get(kind);
    if (method == null) {
      if (warned.add(kind)) {
        LOG.warn(
            "channel {} has no method for the kind {}, so its tasks are postponed; unless another"
                + " instance has one, add an @OnSend method or cancel them",
            name,
            kind);
      }
      throw new Snooze(WITHOUT_METHOD);
    }
    return method;
  }
}
