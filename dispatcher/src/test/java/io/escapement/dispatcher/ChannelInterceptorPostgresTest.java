package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.api.Snooze;
import io.escapement.api.TaskInterceptor;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.TestOperator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Interceptors around the calls of a provider that can't tell a repeated call from a new one. */
@Tag("long")
class ChannelInterceptorPostgresTest {

  private static final ScopedValue<String> TENANT = ScopedValue.newInstance();

  @AutoClose private final DispatcherFixture f;
  private final List<String> called = new CopyOnWriteArrayList<>();
  private volatile String seenByInterceptor;

  ChannelInterceptorPostgresTest(@TempDir Path directory) {
    f = new DispatcherFixture(directory);
  }

  @Test
  void aFailureBeforeTheCallIsRetriedAndOneAfterItChangesNothing() {
    Dispatcher dispatcher =
        start(
            ChannelFixture.TIMEOUT,
            (task, attempt) -> {
              switch (task.eventId()) {
                case "refused" -> throw new IllegalStateException("no such tenant");
                case "snoozed" -> throw new Snooze(Duration.ofHours(1));
                default -> {
                  try {
                    attempt.proceed();
                  } catch (IOException e) {
                    seenByInterceptor = e.getMessage();
                  }
                  throw new Snooze(Duration.ZERO);
                }
              }
            });
    // Two failures of the provider would open the circuit breaker.
    run("refused", "REFUSED", "REFUSED", "REFUSED");
    assertThat(dispatcher.stats().outages()).isEmpty();
    run("snoozed", "RELEASED");
    run("accepted", "ACCEPTED");
    run("lost", "IO_ERROR");
    assertThat(called).containsExactly("accepted", "lost");
    assertThat(seenByInterceptor).isEqualTo("connection reset");
  }

  @Test
  void aTimeoutInAnInterceptorIsNoUnknownOutcomeAndNoCallFollowsIt() {
    Semaphore goOn = new Semaphore(0);
    Dispatcher dispatcher =
        start(
            Duration.ofMillis(100),
            (task, attempt) -> {
              goOn.acquireUninterruptibly();
              attempt.proceed();
            });
    run("slow", "REFUSED", "REFUSED", "REFUSED");
    goOn.release(3);
    await().until(() -> dispatcher.stats().overdueCalls() == 0);
    assertThat(called).isEmpty();
  }

  /** A refused query must not count as a refused call, after which the call would be repeated. */
  @Test
  void aQueryIsInterceptedAndAFailureBeforeItLeavesTheOutcomeUnknown() {
    AtomicInteger attempts = new AtomicInteger();
    start(
        TestOperator.queryable("bank", ChannelFixture.TIMEOUT, Duration.ZERO),
        (task, attempt) -> {
          if (attempts.incrementAndGet() == 2) {
            throw new IllegalStateException("the tenants can't be read");
          }
          ScopedValue.where(TENANT, "acme")
              .call(
                  () -> {
                    attempt.proceed();
                    return null;
                  });
        });
    run("lost", "IO_ERROR", "QUERY_FAILED", "QUERY_FOUND");
    assertThat(called).containsExactly("lost", "query as acme");
  }

  private Dispatcher start(Duration timeout, TaskInterceptor interceptor) {
    return start(TestOperator.opaque("bank", timeout), interceptor);
  }

  private Dispatcher start(ChannelDefinition channel, TaskInterceptor interceptor) {
    f.operator.defineChannel(channel, "test");
    f.operator.defineKind(ChannelFixture.kind("bank"), "test");
    f.options = new DispatcherOptions(List.of(interceptor), Map.of(), List::of);
    Channel bank =
        new Channel() {
          @Override
          public String name() {
            return "bank";
          }

          @Override
          public SendResult send(Call call) throws IOException {
            called.add(call.task().eventId());
            if (call.task().eventId().equals("lost")) {
              throw new IOException("connection reset");
            }
            return new SendResult.Accepted(null);
          }

          @Override
          public boolean canQuery() {
            return true;
          }

          @Override
          public QueryResult query(Call call) {
            called.add("query as " + TENANT.orElse("nobody"));
            return new QueryResult.Found(null);
          }
        };
    return f.start(
        DispatcherFixture.with(f.config(), Map.of("outages", new Outages(2, Duration.ofHours(1)))),
        new Channels(List.of(bank)));
  }

  private void run(String id, String... outcomes) {
    f.submit(1, i -> request(id).kind("bank"));
    String query =
        """
        select a.outcome from escapement.attempt a join escapement.requests r on r.task = a.task_id
        where r.event_id = '%s' and (a.outcome <> 'RELEASED' or a.detail is not null)
        order by a.number"""
            .formatted(id);
    await().until(() -> f.db.column(query), List.of(outcomes)::equals);
  }
}
