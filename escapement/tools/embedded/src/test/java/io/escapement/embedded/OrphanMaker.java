package io.escapement.embedded;

import java.nio.file.Path;

/** Leaves a PostgreSQL server behind, as {@code kill -9} of the process that started it does. */
final class OrphanMaker {

  private OrphanMaker() {}

  /** Runs a JVM that starts a server, kills the JVM, and returns the server's port. */
  static int startAndKill(Path postgresDirectory) {
    try (JavaProcess jvm = JavaProcess.of(OrphanMaker.class, postgresDirectory).start()) {
      return Integer.parseInt(jvm.awaitLine(line -> line.matches("\\d+")));
    }
  }

  /** Starts a server, tells its port, and waits for the end. */
  public static void main(String[] arguments) throws Exception {
    EmbeddedDatabase server = EmbeddedDatabase.start(Path.of(arguments[0]), 0);
    System.out.println(server.port());
    Thread.currentThread().join();
  }
}
