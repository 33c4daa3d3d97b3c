package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.DONE;
import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.api.TaskInterceptor;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.ContextKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

/** Interceptors around handlers. */
class InterceptorPostgresTest {

  @AutoClose private final PoolFixture f = new PoolFixture();
  private final List<Object> seen = new CopyOnWriteArrayList<>();

  @Test
  void theyRunInOrderBeforeTheTransactionAndAfterItsCommit() {
    String open =
        "select count(*) from pg_stat_activity where datname = current_database()"
            + " and state = 'idle in transaction' and query like '%statement_timeout%'";
    for (String name : List.of("outer", "inner")) {
      f.interceptors.add(
          (task, attempt) -> {
            seen.add(name + " with " + f.db.number(open) + " open");
            attempt.proceed();
            seen.add(name + " sees " + f.fees());
          });
    }
    f.run(2, handler(1, PoolFixture::charge));
    assertThat(seen)
        .containsExactly(
            "outer with 0 open",
            "inner with 0 open",
            "inner sees [1]",
            "outer sees [1]",
            "outer with 0 open",
            "inner with 0 open",
            "inner sees [1, 2]",
            "outer sees [1, 2]");
  }

  @Test
  void oneThatDoesNotProceedFailsOrPostponesOnlyItsTask() {
    f.interceptors.add(
        (task, attempt) -> {
          var _ = catchThrowable(attempt::proceed);
        });
    f.interceptors.add(
        (task, attempt) -> {
          switch (number(task)) {
            case 1 -> throw new AssertionError("no such tenant");
            case 2 -> throw new Snooze(Duration.ofHours(1));
            case 3 -> {}
            case 4 -> seen.add(elsewhere(attempt));
            default -> attempt.proceed();
          }
        });
    f.run(5, handler(1, PoolFixture::charge));
    assertThat(f.fees()).containsExactly(5);
    assertThat(f.others())
        .containsExactly(
            "1 SCHEDULED FAILED 1",
            "2 SCHEDULED RELEASED 0",
            "3 SCHEDULED FAILED 1",
            "4 SCHEDULED FAILED 1");
    assertThat(f.db.column("select detail from escapement.attempt").toString())
        .contains("no such tenant", "has returned without running the task");
    assertThat(seen).singleElement().asString().contains("on its own thread");
  }

  private static Throwable elsewhere(TaskInterceptor.Attempt attempt) {
    return CompletableFuture.supplyAsync(() -> catchThrowable(attempt::proceed)).join();
  }

  @Test
  void afterProceedTheOutcomeStandsAndTheHandlerIsNotRepeated() {
    f.interceptors.add(
        (task, attempt) -> {
          seen.add(String.valueOf(catchThrowable(attempt::proceed)));
          if (number(task) != 2) {
            attempt.proceed();
          }
        });
    f.run(
        3,
        handler(
            1,
            (task, connection) -> {
              charge(task, connection);
              if (number(task) == 2) {
                throw new IllegalArgumentException("declined");
              }
              return number(task) == 1 ? DONE : HandlerResult.poisoned("unreadable");
            }));
    assertThat(seen)
        .containsExactly("null", "java.lang.IllegalArgumentException: declined", "null");
    assertThat(f.fees()).containsExactly(1);
    assertThat(f.others()).containsExactly("2 SCHEDULED FAILED 1", "3 QUARANTINED POISONED 1");
  }

  @Test
  void tasksShareATransactionOnlyIfAllTheirKeysAreEqual() {
    f.interceptors.add(sharingBy(task -> "all", (task, attempt) -> attempt.proceed()));
    f.interceptors.add(
        sharingBy(
            task -> "" + number(task) % 2,
            (task, attempt) -> {
              seen.add(number(task));
              attempt.proceed();
            }));
    f.run(7, handler(10, PoolFixture::charge));
    assertThat(
            f.db.column(
                "select array_agg(task order by task) from public.fee group by xact order by xact"))
        .containsExactly("{1,3,5,7}", "{2,4,6}");
    assertThat(seen).containsExactly(1, 2);
  }

  @Test
  void withoutAKeyEachTaskRunsAlone() {
    f.interceptors.add((task, attempt) -> attempt.proceed());
    f.run(3, handler(10, PoolFixture::charge));
    f.interceptors.set(
        0, sharingBy(task -> task.subject().strip(), (task, attempt) -> attempt.proceed()));
    f.run(2, handler(10, PoolFixture::charge));
    // The control.
    f.interceptors.clear();
    f.run(4, handler(10, PoolFixture::charge));
    assertThat(f.groups()).containsExactly("1", "1", "1", "1", "1", "4");
    assertThat(f.others()).isEmpty();
  }

  @Test
  void aGroupThatRunsAgainIsInterceptedAgain() {
    ThreadLocal<Boolean> intercepted = ThreadLocal.withInitial(() -> false);
    f.interceptors.add(
        sharingBy(
            task -> "all",
            (task, attempt) -> {
              intercepted.set(true);
              try {
                attempt.proceed();
              } finally {
                intercepted.remove();
              }
            }));
    f.run(
        5,
        handler(
            10,
            (task, connection) -> {
              seen.add(intercepted.get());
              return number(task) == 3 ? HandlerResult.failed("no") : charge(task, connection);
            }));
    assertThat(f.fees()).containsExactly(1, 2, 4, 5);
    assertThat(f.others()).containsExactly("3 SCHEDULED FAILED 1");
    assertThat(seen).hasSizeGreaterThan(5).containsOnly(true);
  }

  @Test
  void theirMdcAndTraceContextHoldForAllTasksOfAGroupAndNoLonger() {
    ContextKey<String> key = ContextKey.named("tenant");
    f.interceptors.add(
        sharingBy(
            Task::tenant,
            (task, attempt) -> {
              seen.add("before: " + MDC.get("tenant") + " " + Context.current().get(key));
              MDC.put("tenant", task.tenant());
              Context.current()
                  .with(key, task.tenant())
                  .wrap(
                      () -> {
                        attempt.proceed();
                        return true;
                      })
                  .call();
            }));
    f.submit(3, i -> i < 3 ? "acme" : "globex");
    f.serve(
        1,
        handler(
            10,
            (task, connection) -> {
              seen.add(MDC.get("id") + ": " + MDC.get("tenant") + " " + Context.current().get(key));
              return DONE;
            }));
    f.claim();
    f.awaitFinished();
    assertThat(seen)
        .containsExactly(
            "before: null null",
            "1: acme acme",
            "2: acme acme",
            "before: null null",
            "3: globex globex");
  }

  @Test
  void theyWrapHandlersWithoutATransactionUnlessThoseOptOut() {
    class Plain implements EffectHandler {
      @Override
      public String kind() {
        return "work";
      }

      @Override
      public HandlerResult handle(Task task) {
        return DONE;
      }
    }
    class OptedOut extends Plain implements UninterceptedHandler {}
    f.interceptors.add(
        (task, attempt) -> {
          seen.add(number(task));
          attempt.proceed();
        });
    f.run(1, new Plain());
    f.run(1, new OptedOut());
    assertThat(seen).containsExactly(1);
    assertThat(f.others()).isEmpty();
  }

  private static TaskInterceptor sharingBy(Function<Task, String> key, TaskInterceptor body) {
    return new TaskInterceptor() {
      @Override
      public void intercept(Task task, Attempt attempt) throws Exception {
        body.intercept(task, attempt);
      }

      @Override
      public String sharingKey(Task task) {
        return key.apply(task);
      }
    };
  }
}
