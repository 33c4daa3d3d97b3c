package io.escapement.ledger;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Expressions in Spring's form, with six fields. Some are invalid. */
record RandomCron(Random random) {

  private static final List<String> MONTHS =
      List.of("JAN", "FEB", "MAR", "APR", "may", "JUN", "JUL", "AUG", "Sep", "OCT", "NOV", "DEC");
  private static final List<String> DAYS =
      List.of("SUN", "MON", "TUE", "wed", "THU", "Fri", "SAT", "SUN");

  String next() {
    return String.join(
        " ",
        oneIn(10) ? field(0, 59, List.of()) : "0",
        field(0, 59, List.of()),
        field(0, 23, List.of()),
        day(
            field(1, 31, List.of()),
            "L",
            "L-" + random.nextInt(32),
            // Spring misses 1W on Monday the 3rd if its search starts on the 2nd.
            random.nextInt(2, 32) + "W",
            "LW"),
        field(1, 12, MONTHS),
        day(field(0, 7, DAYS), weekday() + "L", weekday() + "#" + random.nextInt(7)));
  }

  private String weekday() {
    int number = random.nextInt(8);
    return oneIn(2) ? DAYS.get(number) : Integer.toString(number);
  }

  private String day(String usual, String... special) {
    if (oneIn(5)) {
      return special[random.nextInt(special.length)] + (oneIn(4) ? "," + usual : "");
    }
    return oneIn(5) ? "?" : usual;
  }

  private String field(int min, int max, List<String> names) {
    return oneIn(3)
        ? "*"
        : Stream.generate(() -> part(min, max, names))
            .limit(oneIn(4) ? 2 : 1)
            .collect(Collectors.joining(","));
  }

  private String part(int min, int max, List<String> names) {
    int from = random.nextInt(min, max + 1);
    int to = random.nextInt(oneIn(10) ? min : from, max + 1);
    boolean named = !names.isEmpty() && oneIn(2);
    String first = named ? names.get(from - min) : Integer.toString(from);
    String last = named ? names.get(to - min) : Integer.toString(to);
    String step = "/" + random.nextInt(1, max / 2 + 2);
    return switch (random.nextInt(6)) {
      case 0 -> "*" + step;
      case 1 -> first + step;
      case 2 -> first + "-" + last;
      case 3 -> first + "-" + last + step;
      default -> first;
    };
  }

  private boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }
}
