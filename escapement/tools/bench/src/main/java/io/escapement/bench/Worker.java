package io.escapement.bench;

/** A process that a benchmark watches. Closing ends it. */
interface Worker extends AutoCloseable {

  String name();

  ProcessHandle handle();

  /** Fails the benchmark if the process has ended. */
  void requireAlive();

  @Override
  void close();
}
