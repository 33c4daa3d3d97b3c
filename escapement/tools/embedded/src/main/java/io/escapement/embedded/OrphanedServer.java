package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the PostgreSQL server of a data directory whose parent process was killed.
 *
 * <p>PostgreSQL keeps running after a {@code kill -9} of its parent. The owner of the directory's
 * lock may stop it, because no other process can be using it.
 */
final class OrphanedServer {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanedServer.class);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(60);

  private OrphanedServer() {}

  /**
   * Stops the server in the directory's pid file, if it runs. Removes the file, because PostgreSQL
   * would not start if another process has that pid by now, which is likely in a container.
   */
  static void stop(Path postgresDirectory) {
    Path pidFile = postgresDirectory.resolve("postmaster.pid");
    if (!Files.exists(pidFile)) {
      return;
    }
    try {
      ProcessHandle server = serverOf(postgresDirectory, pidFile).orElse(null);
      if (server != null) {
        LOG.info(
            "stopping the orphaned PostgreSQL process {} in {}", server.pid(), postgresDirectory);
        // SIGINT is a fast shutdown. Java can only send SIGTERM, which waits for clients.
        JavaProcess.signal("INT", server.pid());
        await(server);
      }
      Files.deleteIfExists(pidFile);
    } catch (IOException e) {
      throw EmbeddedStartException.notWritable(pidFile, e);
    }
  }

  /** Waits for a server that is already stopping. */
  static void awaitStopped(Path postgresDirectory) {
    Path pidFile = postgresDirectory.resolve("postmaster.pid");
    try {
      if (Files.exists(pidFile)) {
        serverOf(postgresDirectory, pidFile).ifPresent(OrphanedServer::await);
      }
    } catch (IOException e) {
      LOG.debug("the server stopped and removed {}", pidFile, e);
    }
  }

  private static Optional<ProcessHandle> serverOf(Path directory, Path pidFile) throws IOException {
    return Files.readAllLines(pidFile).stream()
        .findFirst()
        .map(String::strip)
        .filter(pid -> pid.matches("\\d{1,18}"))
        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)))
        .filter(process -> isServerOf(process, directory));
  }

  private static boolean isServerOf(ProcessHandle process, Path postgresDirectory) {
    ProcessHandle.Info info = process.info();
    boolean postgres = info.command().map(c -> c.endsWith("/postgres")).orElse(false);
    // The arguments of another user's process can't be read; the name must suffice.
    return postgres
        && info.arguments()
            .map(a -> Stream.of(a).anyMatch(argument -> isSameFile(argument, postgresDirectory)))
            .orElse(true);
  }

  /** A directory can have several names: on macOS, /tmp is a link and case is ignored. */
  private static boolean isSameFile(String name, Path directory) {
    try {
      return Files.isSameFile(Path.of(name), directory);
    } catch (IOException | InvalidPathException noFile) {
      return false;
    }
  }

  private static void await(ProcessHandle server) {
    try {
      server.onExit().get(STOP_LIMIT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw notStopped(server, e);
    } catch (ExecutionException | TimeoutException e) {
      throw notStopped(server, e);
    }
  }

  private static EmbeddedStartException notStopped(ProcessHandle server, Exception cause) {
    return new EmbeddedStartException(
        Reason.DIRECTORY_IN_USE,
        "the orphaned PostgreSQL process " + server.pid() + " did not stop within " + STOP_LIMIT,
        cause);
  }
}
