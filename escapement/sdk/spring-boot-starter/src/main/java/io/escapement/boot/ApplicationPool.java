package io.escapement.boot;

import java.sql.SQLException;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * The settings of a connection pool. They are read by name, because the application chooses the
 * library.
 */
public record ApplicationPool(Object pool) {
  /** HikariCP's default. */
  public static final int USUAL_SIZE = 10;

  private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";

  public static ApplicationPool of(DataSource source) {
    return new ApplicationPool(unwrapped(source));
  }

  private static Object unwrapped(DataSource source) {
    try {
      Class<?> hikari = ClassUtils.forName(HIKARI, null);
      return source.isWrapperFor(hikari) ? source.unwrap(hikari) : source;
    } catch (ClassNotFoundException | SQLException | RuntimeException other) {
      // A routing DataSource may have no target now.
      return source;
    }
  }

  /** The most connections of HikariCP, Tomcat's pool, DBCP2 or UCP; empty for other pools. */
  public OptionalInt size() {
    return first("maximumPoolSize", "maxActive", "maxTotal", "maxPoolSize") instanceof Integer size
        ? OptionalInt.of(size < 1 ? USUAL_SIZE : size)
        : OptionalInt.empty();
  }

  /** The value of the first of these properties that the pool has; null if it has none. */
  @Nullable Object first(String... names) {
    return Stream.of(names)
        .map(name -> BootBeans.read(pool, name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }
}
