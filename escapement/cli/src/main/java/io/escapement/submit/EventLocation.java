package io.escapement.submit;

import java.util.Comparator;

/**
 * Where an event begins in a file.
 *
 * @param line from 1
 * @param event its number among the events that begin in this line, from 1
 */
public record EventLocation(int line, int event) implements Comparable<EventLocation> {

  private static final Comparator<EventLocation> ORDER =
      Comparator.comparingInt(EventLocation::line).thenComparingInt(EventLocation::event);

  @Override
  public int compareTo(EventLocation other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return (event == 1 ? "" : "event " + event + " of ") + "line " + line;
  }
}
