package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.BatchHandler;
import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.opentelemetry.api.trace.Span;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The attributes of a request reach whatever runs its task. */
class AttributesPostgresTest {

  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String TRACEPARENT = "00-" + TRACE + "-b7ad6b7169203331-01";
  private static final List<String> KINDS = List.of("effect", "transactional", "batch", "call");

  private final Map<String, Map<String, String>> attributes = new ConcurrentHashMap<>();
  private final Map<String, String> traces = new ConcurrentHashMap<>();

  @Test
  void everyKindOfHandlerAndChannelsGetTheTraceparent(@TempDir Path directory) throws Exception {
    try (DispatcherFixture f = new DispatcherFixture(directory)) {
      f.db.execute(
          """
          set search_path = escapement;
          select define_kind(k) from unnest('{effect,transactional,batch}'::text[]) k;
          select define_channel('mail', 'OPAQUE', '10 seconds');
          select define_kind('call', p_channels => '{mail}', p_lease => '5 minutes')""");
      for (String kind : KINDS) {
        f.submit(2, i -> request((i == 0 ? "traced " : "plain ") + kind).kind(kind));
      }
      f.db.execute(
          "update escapement.intent set traceparent = '%s' where event_id like 'traced%%'"
              .formatted(TRACEPARENT));

      f.start(
          f.config(),
          new Channels(List.of(new Mail())),
          new Effect(),
          new Transactional(),
          new Batch());

      await().until(() -> attributes.size() == 2 * KINDS.size());
      for (String kind : KINDS) {
        assertThat(attributes)
            .containsEntry("traced " + kind, Map.of("traceparent", TRACEPARENT))
            .containsEntry("plain " + kind, Map.of());
      }
      assertThat(traces).containsEntry("traced effect", TRACE).containsEntry("traced call", TRACE);
      assertThat(traces.get("plain effect")).isNotEqualTo(TRACE);
    }
  }

  private HandlerResult note(Task task) {
    traces.put(task.eventId(), Span.current().getSpanContext().getTraceId());
    attributes.put(task.eventId(), task.attributes());
    return HandlerResult.done(null);
  }

  private final class Effect implements EffectHandler {
    @Override
    public String kind() {
      return "effect";
    }

    @Override
    public HandlerResult handle(Task task) {
      return note(task);
    }
  }

  private final class Transactional implements TransactionalHandler {
    @Override
    public String kind() {
      return "transactional";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) {
      return note(task);
    }
  }

  private final class Batch implements BatchHandler {
    @Override
    public String kind() {
      return "batch";
    }

    @Override
    public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection) {
      return tasks.stream().map(AttributesPostgresTest.this::note).toList();
    }
  }

  private final class Mail implements Channel {
    @Override
    public String name() {
      return "mail";
    }

    @Override
    public SendResult send(Call call) {
      note(call.task());
      return new SendResult.Accepted(null);
    }
  }
}
