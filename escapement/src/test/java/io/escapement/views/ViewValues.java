package io.escapement.views;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Gives tests in other packages a value of each kind that the views publish. */
@NullMarked
public final class ViewValues {

  private ViewValues() {}

  /** One for each level. */
  public static List<byte[]> pressure() {
    return Stream.of(Pressure.Level.values())
        .map(level -> written(Pressure.class, new Pressure(level, 50, budget(level), 1)))
        .toList();
  }

  private static Budget budget(Pressure.Level level) {
    long reserved = level == Pressure.Level.OPEN ? 0 : 1;
    return new Budget("acme", 1, 2, 3, 4, 0.5, reserved, reserved);
  }

  /** One of a tenant, and one of a kind. */
  public static List<byte[]> rates() {
    return Stream.of(Minute.tenantKey("acme"), Minute.kindKey("remind"))
        .map(key -> written(Minute.class, Minute.of(key, 0, Rates.NONE)))
        .toList();
  }

  private static <T> byte[] written(Class<T> type, T value) {
    return ViewsTopology.json(type).serializer().serialize("", value);
  }
}
