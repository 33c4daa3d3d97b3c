package io.escapement.dispatcher;

import io.escapement.api.TaskHandler;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.ChildJvms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A dispatcher in a JVM of its own. Its name is what PostgreSQL shows as its sessions' application.
 */
record DispatcherProcess(JavaProcess jvm, Path stats) implements AutoCloseable {

  private static final ChildJvms JVMS = new ChildJvms(DispatcherMain.class);

  static DispatcherProcess start(
      String name, DispatcherConfig c, Path directory, Class<? extends TaskHandler> handler) {
    String kafka =
        c.kafka().entrySet().stream()
            .map(property -> property.getKey() + "=" + property.getValue())
            .collect(Collectors.joining(";"));
    JavaProcess jvm =
        JVMS.start(
            child -> child.name(name),
            name,
            directory,
            handler.getName(),
            c.ledger().url() + "?ApplicationName=" + name,
            c.ledger().user(),
            c.ledger().password(),
            c.ledger().poolSize(),
            kafka,
            c.topics().prefix(),
            c.concurrency(),
            c.threads(),
            c.knownLimit(),
            c.horizon().toMillis(),
            c.sweep().toMillis());
    return new DispatcherProcess(jvm, directory.resolve(name + ".stats"));
  }

  /** Slots that it owned when it last said so. */
  int slots() {
    return stat(0);
  }

  /** Timers in its wheel when it last said so. */
  int timers() {
    return stat(1);
  }

  private int stat(int at) {
    jvm.requireAlive();
    try {
      return Files.exists(stats)
          ? Integer.parseInt(List.of(Files.readString(stats).split(" ")).get(at))
          : 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    jvm.close();
  }
}
