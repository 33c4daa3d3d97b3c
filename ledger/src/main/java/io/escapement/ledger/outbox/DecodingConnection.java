package io.escapement.ledger.outbox;

import io.escapement.ledger.Connections;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.Sql;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.stream.Stream;

/** Opens connections for the library that decodes the outbox from the log. */
public final class DecodingConnection {

  /** From this version of PostgreSQL on, a logical slot raises the WAL level by itself. */
  private static final int FIRST_VERSION_WITH_EFFECTIVE_LEVEL = 19;

  private DecodingConnection() {}

  /**
   * Only the login has a time limit, because reading the types of a large database takes minutes.
   *
   * @param settings see {@link Connections#connect}; the URL's parameters take precedence
   */
  public static Connection open(LedgerConfig server, boolean replication, String... settings)
      throws SQLException {
    String limit = Connections.seconds(server.connectTimeout());
    String[] all =
        Stream.concat(Stream.of(settings), Stream.of("socketTimeout", limit))
            .toArray(String[]::new);
    Connection connection =
        replication
            ? DirectConnection.forReplication(server, all)
            : Connections.connect(server, all);
    try {
      Sql.execute(
          connection,
          "set statement_timeout = 0; set idle_session_timeout = 0;"
              + " set idle_in_transaction_session_timeout = 0");
      connection.setNetworkTimeout(Runnable::run, 0);
      int version = connection.getMetaData().getDatabaseMajorVersion();
      return replication || version < FIRST_VERSION_WITH_EFFECTIVE_LEVEL
          ? connection
          : showingEffectiveLevel(Connection.class, connection);
    } catch (SQLException | RuntimeException e) {
      PrimaryFinder.closeQuietly(connection);
      throw e;
    }
  }

  /** The library logs an error unless {@code wal_level} is logical, and has no switch for that. */
  private static <T> T showingEffectiveLevel(Class<T> type, T target) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().equals("executeQuery") && "SHOW wal_level".equals(arguments[0])) {
            arguments[0] = "select current_setting('effective_wal_level') as wal_level";
          }
          try {
            Object result = method.invoke(target, arguments);
            return method.getName().equals("createStatement") && result instanceof Statement made
                ? showingEffectiveLevel(Statement.class, made)
                : result;
          } catch (InvocationTargetException e) {
            throw Objects.requireNonNullElse(e.getCause(), e);
          }
        };
    return type.cast(
        Proxy.newProxyInstance(
            DecodingConnection.class.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
