package io.escapement.bench;

/** Like {@link BenchHandler}, for several kinds. The service loader needs a class for each. */
public abstract class NumberedBenchHandler extends BenchHandler {

  static final int KINDS = 10;

  /** A kind's name is this and its number. */
  static final String PREFIX = "bench.kind";

  @Override
  public final String kind() {
    return PREFIX + getClass().getSimpleName().substring("Kind".length());
  }

  public static final class Kind0 extends NumberedBenchHandler {}

  public static final class Kind1 extends NumberedBenchHandler {}

  public static final class Kind2 extends NumberedBenchHandler {}

  public static final class Kind3 extends NumberedBenchHandler {}

  public static final class Kind4 extends NumberedBenchHandler {}

  public static final class Kind5 extends NumberedBenchHandler {}

  public static final class Kind6 extends NumberedBenchHandler {}

  public static final class Kind7 extends NumberedBenchHandler {}

  public static final class Kind8 extends NumberedBenchHandler {}

  public static final class Kind9 extends NumberedBenchHandler {}
}
