package io.escapement.relay;

import io.debezium.jdbc.JdbcConfiguration;
import io.debezium.jdbc.JdbcConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.outbox.DecodingConnection;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of one run of Debezium. They are opened from the ledger's URL, like all others.
 * Closing them is the only way to end its threads that wait for a silent server. Thread-safe.
 */
final class StreamConnections implements AutoCloseable {

  /** Public because Debezium creates it by name. */
  public static final class Opener implements JdbcConnection.ConnectionFactory {
    @Override
    public Connection connect(JdbcConfiguration wanted) throws SQLException {
      try {
        return named(wanted.getString(PROPERTY)).connect(wanted);
      } catch (SocketException e) {
        throw new SQLException(e.getMessage(), e);
      }
    }
  }

  /** The property of Debezium and of the driver that has the {@link #name}. */
  static final String PROPERTY = "escapementStream";

  private static final Logger LOG = LoggerFactory.getLogger(StreamConnections.class);
  private static final String ENDED = "the relay's term has ended";

  /** Static, because Debezium and the driver create the factories and can only pass them text. */
  private static final Map<String, StreamConnections> OPEN = new ConcurrentHashMap<>();

  private final String name = UUID.randomUUID().toString();
  private final LedgerConfig server;
  private final List<Connection> connections = new ArrayList<>();

  /** Empty if the URL has a socket factory. Closing them also ends a login, and never waits. */
  private final List<Socket> sockets = new ArrayList<>();

  StreamConnections(LedgerConfig server) {
    this.server = server;
  }

  static StreamConnections named(String name) throws SocketException {
    StreamConnections open = OPEN.get(name);
    if (open == null) {
      throw new SocketException(ENDED);
    }
    return open;
  }

  String name() {
    return name;
  }

  /** Allows connections until {@link #close}. */
  void open() {
    OPEN.put(name, this);
  }

  private Connection connect(JdbcConfiguration wanted) throws SQLException {
    Connection connection =
        DecodingConnection.open(
            server,
            wanted.hasKey("replication"),
            "ApplicationName",
            wanted.getString("ApplicationName"),
            "socketFactory",
            WaitingSocketFactory.class.getName(),
            PROPERTY,
            name);
    synchronized (this) {
      if (OPEN.containsKey(name)) {
        connections.removeIf(StreamConnections::isClosed);
        connections.add(connection);
        return connection;
      }
    }
    connection.close();
    throw new SQLException(ENDED);
  }

  private static boolean isClosed(Connection connection) {
    try {
      return connection.isClosed();
    } catch (SQLException e) {
      return false;
    }
  }

  synchronized void add(Socket socket) throws SocketException {
    if (!OPEN.containsKey(name)) {
      throw new SocketException(ENDED);
    }
    sockets.removeIf(Socket::isClosed);
    sockets.add(socket);
  }

  @Override
  public synchronized void close() {
    OPEN.remove(name);
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException e) {
        LOG.debug("a socket did not close cleanly", e);
      }
    }
    for (Connection connection : connections) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        LOG.debug("a connection did not close cleanly", e);
      }
    }
  }
}
