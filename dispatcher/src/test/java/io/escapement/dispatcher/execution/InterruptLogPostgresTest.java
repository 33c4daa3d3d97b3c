package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class InterruptLogPostgresTest {
  private static final String MESSAGE = "thrown by InterruptLogPostgresTest";

  @AutoClose private final PoolFixture f = new PoolFixture();

  private record Hanging(String kind, CountDownLatch running) implements EffectHandler {
    @Override
    public HandlerResult handle(Task task) {
      running.countDown();
      try {
        new CountDownLatch(1).await();
        return HandlerResult.done(null);
      } catch (InterruptedException e) {
        throw new IllegalStateException(MESSAGE, e);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHandlerIsLoggedAsFailedAtTheEndOfItsLeaseButNotIfItIsCancelled(boolean cancelled)
      throws InterruptedException {
    Hanging handler = new Hanging("work", new CountDownLatch(1));
    f.submit(1, i -> "tenant");
    f.serve(1, handler);
    f.claim();
    handler.running().await();
    Logger failures = (Logger) LoggerFactory.getLogger(HandlerFailures.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    failures.addAppender(log);
    try {
      if (cancelled) {
        f.db.execute(
            "select escapement.cancel(namespace, event_id, 'test') from escapement.intent");
        f.clock.advance(Duration.ofMinutes(2));
        f.renewer.runOnce();
      } else {
        f.clock.advance(Duration.ofDays(1));
        f.renewer.stopExpired();
      }
      await().until(() -> f.pool.busy() == 0);
    } finally {
      failures.detachAppender(log);
    }

    assertThat(log.list)
        .filteredOn(
            line ->
                line.getThrowableProxy() != null
                    && MESSAGE.equals(line.getThrowableProxy().getMessage()))
        .hasSize(cancelled ? 0 : 1);
  }
}
