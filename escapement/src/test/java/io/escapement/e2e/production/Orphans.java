package io.escapement.e2e.production;

import java.io.IOException;

/** Keeps processes from outliving this JVM, even if it is killed. */
final class Orphans {

  private Orphans() {}

  /** A shell waits for the end of a pipe that only this JVM holds, and then kills the process. */
  static void prevent(ProcessHandle process) throws IOException {
    // Ctrl-C reaches the shell too.
    String script = "trap '' HUP INT TERM; read line || kill -9 $0";
    Process shell =
        new ProcessBuilder("/bin/sh", "-c", script, Long.toString(process.pid())).start();
    // Its number may be given to another process.
    var _ = process.onExit().thenRun(() -> shell.toHandle().destroyForcibly());
  }
}
