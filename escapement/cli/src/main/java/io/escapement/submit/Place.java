package io.escapement.submit;

import java.util.Comparator;

/**
 * Where an event begins in a file.
 *
 * @param line from 1
 * @param event its number among the events that begin in this line, from 1
 */
public record Place(int line, int event) implements Comparable<Place> {

  private static final Comparator<Place> ORDER =
      Comparator.comparingInt(Place::line).thenComparingInt(Place::event);

  @Override
  public int compareTo(Place other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return (event == 1 ? "" : "event " + event + " of ") + "line " + line;
  }
}
