package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.LEASE;
import static io.escapement.dispatcher.DispatcherFixture.draining;
import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.HandlerResult;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What an orderly stop interrupts is handed back with its try. */
@Tag("long")
class InterruptedByStopPostgresTest {

  private final CountDownLatch running = new CountDownLatch(5);
  private final CompletableFuture<Void> end = new CompletableFuture<>();

  private void block() throws Exception {
    running.countDown();
    end.get();
  }

  private final class Writer implements TransactionalHandler {
    @Override
    public String kind() {
      return "write";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("insert into public.written values (1)");
        block();
        return HandlerResult.done(null);
      } catch (Exception e) {
        return HandlerResult.poisoned(e.toString());
      }
    }
  }

  private final class SlowQuery implements Channel {
    @Override
    public String name() {
      return "bank";
    }

    @Override
    public SendResult send(Call call) {
      return new SendResult.Unclear("who knows");
    }

    @Override
    public boolean canQuery() {
      return true;
    }

    @Override
    public QueryResult query(Call call) throws Exception {
      block();
      return new QueryResult.NotFound();
    }
  }

  private byte[] work(Task task) throws Exception {
    switch (task.eventId()) {
      case "fails before" -> throw new IllegalStateException("the control");
      case "ignores" -> {
        running.countDown();
        end.join();
      }
      case "finishes" -> {
        try {
          block();
        } catch (InterruptedException e) {
          return task.data();
        }
      }
      default -> block();
    }
    return task.data();
  }

  @Test
  void anInterruptedHandlerOrQueryLosesNoTry(@TempDir Path directory) throws Exception {
    try (DispatcherFixture fixture = new DispatcherFixture(directory)) {
      for (String kind : List.of("work", "write")) {
        fixture.operator.defineKind(
            KindDefinition.local(kind).withLease(LEASE).withMaxAttempts(1), "test");
      }
      fixture.db.execute(
          """
          create table public.written (n int);
          select escapement.define_channel('bank', 'QUERYABLE', '3 minutes', '0 s');
          select escapement.define_kind('ask', p_channels => '{bank}', p_lease => '5 minutes',
            p_backoff_base => '0 s', p_max_attempts => 2)
          """);
      List<String> ids = List.of("fails before", "throws", "ignores", "finishes");
      fixture.submit(ids.size(), i -> request(ids.get(i)));
      fixture.submit(1, i -> request("writes").kind("write"));
      fixture.submit(1, i -> request("asks").kind("ask"));
      Dispatcher dispatcher =
          fixture.start(
              draining(fixture.config(), Duration.ZERO),
              new Channels(List.of(new SlowQuery())),
              handler(this::work),
              new Writer());
      ListAppender<ILoggingEvent> log = new ListAppender<>();
      log.list = new CopyOnWriteArrayList<>();
      log.start();
      Logger failures = (Logger) LoggerFactory.getLogger("io.escapement.dispatcher.execution");
      failures.addAppender(log);
      try {
        running.await();
        fixture.awaitState("FAILED", 1);
        dispatcher.close();
      } finally {
        end.complete(null);
        failures.detachAppender(log);
      }
      assertThat(log.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .noneMatch(line -> line.contains("id throws) failed"));

      assertThat(
              fixture.db.column(
                  """
                  select concat_ws(' ', r.event_id || ':', r.outcome, r.state, t.tries_left,
                    case when r.due_at > now() then 'later' end)
                  from escapement.requests r join escapement.task t on t.id = r.task
                  """))
          .containsExactlyInAnyOrder(
              "fails before: FAILED FAILED 0",
              "finishes: COMPLETED DONE 0",
              "throws: RELEASED SCHEDULED 1",
              "writes: RELEASED SCHEDULED 1",
              "asks: RELEASED UNKNOWN 1",
              "ignores: RELEASED SCHEDULED 1 later");
      assertThat(fixture.db.number("select count(*) from public.written")).isZero();
    }
  }
}
