package io.escapement.ledger;

import io.escapement.ledger.Sql.SqlArray;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Binds a call's arguments in order by their Java types, and collections by {@link Sql#array}. */
public final class SqlArguments {

  private SqlArguments() {}

  /** Whether the server must infer the type of any argument. */
  static boolean hasUntyped(@Nullable Object[] arguments) {
    return Arrays.stream(arguments).anyMatch(one -> one == null || one instanceof Duration);
  }

  /** Binds the parameters after the first {@code bound} ones; returns how many are bound then. */
  public static int bindAll(PreparedStatement statement, int bound, @Nullable Object[] arguments)
      throws SQLException {
    for (int i = 0; i < arguments.length; i++) {
      bind(statement, bound + i + 1, arguments[i]);
    }
    return bound + arguments.length;
  }

  private static void bind(PreparedStatement statement, int index, @Nullable Object argument)
      throws SQLException {
    switch (argument) {
      case null -> statement.setNull(index, Types.NULL);
      case Instant instant -> statement.setObject(index, instant.atOffset(ZoneOffset.UTC));
      // ISO 8601 without days, whose length depends on the session's time zone.
      case Duration duration -> statement.setObject(index, duration.toString(), Types.OTHER);
      case SqlArray array -> {
        Collection<? extends @Nullable Object> all = array.values();
        if (all == null) {
          statement.setNull(index, Types.ARRAY, "_" + array.type());
          return;
        }
        // The driver sends only arrays of these Java types in binary form.
        Object[] values =
            switch (array.type()) {
              case "bytea" -> all.toArray(byte[][]::new);
              case "text" -> all.toArray(String[]::new);
              case "int4" -> all.toArray(Integer[]::new);
              case "int8" -> all.toArray(Long[]::new);
              default -> all.toArray();
            };
        statement.setArray(index, statement.getConnection().createArrayOf(array.type(), values));
      }
      default -> statement.setObject(index, argument);
    }
  }
}
