package io.escapement.spring;

import io.escapement.config.ConfigException;
import io.escapement.listener.FailedRecord;
import io.escapement.listener.HandOverErrorHandler;
import io.escapement.listener.Listeners;
import io.escapement.listener.RetryHandler;
import io.escapement.listener.RetryKind;
import io.escapement.tasks.JdbcTasks;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;

/** Connects the error handler to the application's database and dispatcher. */
final class ListenerRetriesBean extends HandOverErrorHandler
    implements ApplicationContextAware, DisposableBean {

  private record Wiring(ApplicationTasks application, JdbcTasks tasks, Listeners listeners) {}

  private final RetryKind kind;
  private volatile @Nullable Wiring wiring;

  ListenerRetriesBean(RetryKind kind) {
    super(kind.backoff());
    this.kind = kind;
  }

  @Override
  public void setApplicationContext(ApplicationContext context) {
    ApplicationTasks application = context.getBean(ApplicationTasks.class);
    application.retryListeners(
        () -> {
          Listeners listeners = new Listeners(context);
          listeners.requireSupported(this);
          JdbcTasks tasks = TaskSettings.builder(context).codec(kind).build();
          wiring = new Wiring(application, tasks, listeners);
          return new RetryHandler(tasks.kind(FailedRecord.class), listeners);
        });
  }

  @Override
  protected Listeners listeners() {
    return wiring().listeners();
  }

  @Override
  protected String store(FailedRecord failed) {
    Wiring wired = wiring();
    ApplicationTasks application = wired.application();
    return wired.tasks().kind(FailedRecord.class).name()
        + "/"
        + new JoinedCalls(application)
            .runWithKind(
                FailedRecord.class,
                connection ->
                    application
                        .tracing()
                        .during(() -> kind.schedule(wired.tasks().on(connection), failed)));
  }

  private Wiring wiring() {
    Wiring wired = wiring;
    if (wired == null) {
      throw new ConfigException(
          "the error handler has not started; return ListenerRetries.errorHandler() from a @Bean method");
    }
    return wired;
  }

  @Override
  public void destroy() {
    if (wiring != null) {
      listeners().close();
    }
  }
}
