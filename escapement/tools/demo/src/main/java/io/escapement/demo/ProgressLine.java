package io.escapement.demo;

import java.io.PrintStream;
import java.time.Duration;

/** Shows progress: on a terminal in one line that is overwritten, otherwise in a line each time. */
final class ProgressLine {

  private static final String CLEAR = "\r\u001b[K";

  private final PrintStream out;
  private final int columns;
  private final long intervalNanos;
  private long shownNanos = System.nanoTime();

  /** The launcher passes the width of the terminal, which Java can't find out. */
  ProgressLine(PrintStream out) {
    this(out, Integer.getInteger("escapement.columns", 0));
  }

  /** The width is 0 if there is no terminal. */
  ProgressLine(PrintStream out, int columns) {
    this.out = out;
    this.columns = columns;
    this.intervalNanos = Duration.ofMillis(columns > 0 ? 250 : 1_000).toNanos();
  }

  /** Whether it is time to show progress again. */
  boolean isDue() {
    return System.nanoTime() - shownNanos >= intervalNanos;
  }

  void show(String text) {
    shownNanos = System.nanoTime();
    if (columns > 0) {
      // A full line would wrap and could not be overwritten.
      out.print(CLEAR + text.substring(0, Math.min(text.length(), columns - 1)));
    } else {
      out.println(text);
    }
    out.flush();
  }

  /** Ends the line on a terminal. */
  void end() {
    if (columns > 0) {
      out.println();
      out.flush();
    }
  }
}
