package io.escapement.submit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

/** Counts why events failed, and keeps the first locations of each reason. Not thread-safe. */
final class Reasons {

  private static final int MAX_REASONS = 1_000;
  private static final int MAX_LOCATIONS = 5;

  private static final class Tally {
    private int count;
    private final TreeSet<EventLocation> first = new TreeSet<>();

    void add(int events, Iterable<EventLocation> locations) {
      count += events;
      locations.forEach(first::add);
      while (first.size() > MAX_LOCATIONS) {
        first.pollLast();
      }
    }

    String describe(String reason) {
      StringJoiner locations = new StringJoiner(", ", " (", count > first.size() ? ", …)" : ")");
      first.forEach(location -> locations.add(location.toString()));
      return count + " × " + reason + locations;
    }
  }

  private final Map<String, Tally> tallies = new TreeMap<>();
  private final Tally overflow = new Tally();

  void add(String reason, EventLocation location) {
    Tally tally =
        tallies.size() < MAX_REASONS
            ? tallies.computeIfAbsent(reason, first -> new Tally())
            : tallies.getOrDefault(reason, overflow);
    tally.add(1, List.of(location));
  }

  /** One line for each of the most frequent reasons, and one for all others. */
  List<String> common(int limit) {
    List<Map.Entry<String, Tally>> sorted = new ArrayList<>(tallies.entrySet());
    sorted.sort(Comparator.comparingInt(one -> -one.getValue().count));
    List<String> lines = new ArrayList<>();
    Tally others = new Tally();
    others.add(overflow.count, overflow.first);
    for (Map.Entry<String, Tally> one : sorted) {
      if (lines.size() < limit) {
        lines.add(one.getValue().describe(one.getKey()));
      } else {
        others.add(one.getValue().count, one.getValue().first);
      }
    }
    if (others.count > 0) {
      lines.add(others.describe("other reasons"));
    }
    return lines;
  }
}
