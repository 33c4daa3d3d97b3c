package io.escapement.test.shop;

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
        day(field(1, 31, List.of()), "L", "L-3", "15W", "LW"),
        field(1, 12, MONTHS),
        day(field(0, 7, DAYS), "5L", "MON#2"));
  }

  private String day(String usual, String... special) {
    if (oneIn(20)) {
      return special[random.nextInt(special.length)];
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
