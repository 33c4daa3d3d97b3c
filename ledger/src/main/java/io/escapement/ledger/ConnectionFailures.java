package io.escapement.ledger;

import java.io.EOFException;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.GT;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Explains why a connection to PostgreSQL failed, and whether waiting can help. */
public final class ConnectionFailures {

  /** The server shuts down, has crashed, is starting, or has no free connection. */
  private static final Set<String> NOT_NOW = Set.of("57P01", "57P02", "57P03", "53300");

  /** The pool reports this about a connection that was lost during its check. */
  private static final String CLOSED = "08003";

  /** The connection is closed or broken, or the server has ended the session. */
  private static final Set<String> LOST = Set.of(CLOSED, "08006", "57P01", "57P02");

  /** PgBouncer gives nearly all its errors this SQLSTATE, so only their texts differ. */
  private static final String POOLER = "08P01";

  private static final Pattern POOLER_FULL = Pattern.compile("no more connections|_connections");

  private static final Pattern POOLER_WITHOUT_SERVER =
      Pattern.compile(
          "cannot connect to server|server_login_retry|server down|server conn crashed"
              + "|query_wait_timeout|server shutting down|bouncer is shutting down"
              + "|database is disabled|database does not allow connections|connect (failed|timeout)"
              + "|server DNS lookup failed");

  private static final Pattern POOLER_LOGIN = Pattern.compile("authentication failed|no such user");

  private ConnectionFailures() {}

  /**
   * Whether the same call may succeed later without a change. The SQLSTATE class 08 is not enough
   * for that: the driver also uses it for a missing password, a bad URL and a bad certificate.
   */
  public static boolean isOutage(Throwable failure) {
    boolean fromDriver = false;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException sql) {
        fromDriver = true;
        if (NOT_NOW.contains(state(sql))
            || sql instanceof SQLTransientConnectionException
            || isWithoutPrimary(sql)
            || isLoginTimeout(sql)
            || poolerSays(sql, POOLER_FULL)
            || poolerSays(sql, POOLER_WITHOUT_SERVER)) {
          return true;
        }
      } else if (fromDriver && isNetwork(cause)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Explains why a connection failed.
   *
   * @param role the role that the connection was to take; null if none
   */
  public static LedgerUnavailableException unavailable(
      LedgerConfig config, @Nullable Role role, SQLException e) {
    LedgerUrl url = LedgerUrl.of(config.url());
    String line = ofSession(url, config.login(), role, e);
    return new LedgerUnavailableException(line == null ? describe(config.url(), e) : line, e);
  }

  /** The same for a caller that knows only the URL. */
  public static String describe(String jdbcUrl, SQLException e) {
    LedgerUrl url = LedgerUrl.of(jdbcUrl);
    String line = ofLogin(url, "", e);
    if (line != null) {
      return line;
    }
    line = ofTls(url, e);
    line = line == null ? ofNetwork(url, e) : line;
    return url.setting() + ": " + (line == null ? ofServer(url, e) : line);
  }

  /** Why a step of {@code migrate} or {@code setup} failed, in one line. */
  static String reason(Throwable failure) {
    if (cause(failure, SocketTimeoutException.class) != null) {
      return "the server did not answer in time; check the network and end transactions that hold locks, then run the command again";
    }
    Throwable deepest = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException sql && isLost(sql)) {
        return "the connection was lost (%s); look for a crash or a restart in the server's log, then run the command again"
            .formatted(text(sql));
      }
      deepest = cause.getMessage() == null ? deepest : cause;
    }
    return firstLine(deepest.getMessage());
  }

  /** The driver also reports a refused certificate with the state 08006. */
  private static boolean isLost(SQLException e) {
    return (LOST.contains(state(e)) && !driverSays(e, "SSL error: {0}"))
        || e.getCause() instanceof EOFException
        || poolerSays(e, POOLER_WITHOUT_SERVER);
  }

  /** Names the server if a statement has failed in an outage. The driver says only "I/O error". */
  public static SQLException explainOutage(LedgerConfig config, SQLException e) {
    return isOutage(e) && !(e instanceof SQLTransientConnectionException)
        ? new SQLException(describe(config.url(), e), e.getSQLState(), e)
        : e;
  }

  private static @Nullable String ofSession(
      LedgerUrl url, String user, @Nullable Role role, SQLException e) {
    boolean aboutRole = role != null && text(e).contains(role.sqlName());
    String roleName = role == null ? "" : role.sqlName();
    return switch (state(e)) {
      case "3F000", "42P01" ->
          "%s: %s has no ledger; run 'escapement migrate' first".formatted(url.setting(), url);
      case "22023", "42704" ->
          aboutRole
              ? "%s: the server at %s does not have the role %s; run 'escapement migrate' first"
                  .formatted(url.setting(), url, roleName)
              : null;
      case "42501" -> {
        if (aboutRole) {
          yield "ledger.user: '%s' lacks the role %s; as an administrator, run: grant %s to %s"
              .formatted(user, roleName, roleName, quoted(user));
        } else if (routine(e).equals("CheckMyDatabase")) {
          yield "ledger.user: '%s' may not connect to %s; as its owner, run: grant connect on database %s to %s"
              .formatted(user, url, quoted(url.database().orElse(user)), quoted(user));
        }
        yield role == null
            ? "ledger.user: '%s' lacks a permission: %s".formatted(user, text(e))
            : "%s: the role %s lacks its grants in %s (%s); run 'escapement migrate' to restore them"
                .formatted(url.setting(), roleName, url, text(e));
      }
      default -> ofLogin(url, " '" + user + "'", e);
    };
  }

  private static @Nullable String ofLogin(LedgerUrl url, String user, SQLException e) {
    String text = text(e);
    if (state(e).equals("28P01") || poolerSays(e, POOLER_LOGIN)) {
      return "ledger.user, ledger.password: %s at %s rejects the login%s; correct the user or the password"
          .formatted(state(e).equals(POOLER) ? "the pooler" : "PostgreSQL", url, user);
    }
    if (state(e).equals("08004") && asksForPassword(e)) {
      return "ledger.password: the server at %s asks for the password of the login%s, and none is set; set it"
          .formatted(url, user);
    }
    if (!state(e).equals("28000")) {
      return null;
    }
    if (text.contains("pg_hba.conf")) {
      return "%s: pg_hba.conf of %s does not admit this connection (%s); add a line for it%s"
          .formatted(
              url.setting(),
              url,
              text,
              text.contains("no encryption") ? ", or set sslmode if the server requires TLS" : "");
    }
    return "ledger.user: PostgreSQL at %s rejects the login%s: %s".formatted(url, user, text);
  }

  private static boolean asksForPassword(SQLException e) {
    String scram = "The server requested SCRAM-based authentication, but ";
    return driverSays(e, scram + "no password was provided.")
        || driverSays(e, scram + "the password is an empty string.")
        || text(e).contains("no password was provided");
  }

  private static @Nullable String ofTls(LedgerUrl url, SQLException e) {
    if (driverSays(e, "The server does not support SSL.")) {
      return "the server at %s offers no TLS, which sslmode requires; turn it on there, or change sslmode"
          .formatted(url);
    }
    if (driverSays(e, "The hostname {0} could not be verified by hostnameverifier {1}.")) {
      return "the certificate of %s is not for this host name; use a name that it lists, or replace it"
          .formatted(url);
    }
    if (driverSays(e, "Could not open SSL root certificate file {0}.")) {
      Throwable file = Objects.requireNonNullElse(cause(e, FileNotFoundException.class), e);
      return "the root certificate can't be read: %s; set sslrootcert to the PEM file of the server's certificate authority"
          .formatted(file.getMessage());
    }
    if (cause(e, CertificateExpiredException.class) != null
        || cause(e, CertificateNotYetValidException.class) != null) {
      return "the certificate of %s is not valid now (%s); renew it, or correct this machine's clock"
          .formatted(url, rootText(e));
    }
    if (driverSays(e, "SSL error: {0}") && cause(e, CertificateException.class) != null) {
      return "the certificate of %s is not trusted (%s); set sslrootcert to the PEM file of the authority that signed it"
          .formatted(url, rootText(e));
    }
    return null;
  }

  private static @Nullable String ofNetwork(LedgerUrl url, SQLException e) {
    if (isWithoutPrimary(e)) {
      String type = url.parameter("targetServerType").orElse("primary");
      return "no host of %s that answers is the %s; wait for the failover, or add the right host"
          .formatted(url, type);
    }
    Throwable unknown = cause(e, UnknownHostException.class);
    boolean closed = isClosed(e);
    String reason;
    String fix;
    if (unknown != null) {
      reason = "the name " + unknown.getMessage() + " can't be resolved";
      fix = "correct the name";
    } else if (cause(e, SocketTimeoutException.class) != null
        || isLoginTimeout(e)
        || (e instanceof SQLTransientConnectionException && e.getCause() == null)) {
      reason = "timed out";
      fix = "check the server, the address and the firewall";
    } else if (cause(e, ConnectException.class) != null) {
      reason = rootText(e);
      fix = "start it or correct the address";
    } else if (closed || cause(e, SocketException.class) != null) {
      reason = closed ? "the connection was closed" : rootText(e);
      fix = "check the server, the address and the network";
    } else {
      return null;
    }
    // The driver tries the hosts in turn, and reports only the last failure.
    return url.hosts().size() == 1
        ? "PostgreSQL does not answer at %s (%s); %s".formatted(url, reason, fix)
        : "PostgreSQL does not answer as the primary at any host of %s (the last one: %s); 'escapement doctor' tries each host"
            .formatted(url, reason);
  }

  private static String ofServer(LedgerUrl url, SQLException e) {
    String text = text(e);
    if (text.startsWith("no such database")) {
      return "the pooler at %s says '%s'; add it to [databases], or correct the name"
          .formatted(url, text);
    } else if (state(e).equals("3D000")) {
      return "the database of %s does not exist; create it (createdb) or correct the name"
          .formatted(url);
    } else if (state(e).equals("53300") || poolerSays(e, POOLER_FULL)) {
      return "the server at %s has no free connection (%s); raise that limit, or reduce ledger.pool"
          .formatted(url, text);
    } else if (NOT_NOW.contains(state(e))) {
      return "PostgreSQL does not answer at %s now (%s); try again".formatted(url, text);
    } else if (poolerSays(e, POOLER_WITHOUT_SERVER)) {
      return "the pooler at %s has no connection to PostgreSQL (%s); see the pooler's log"
          .formatted(url, text);
    }
    String root = rootText(e);
    return "%s: %s%s".formatted(url, text, root.contains(text) ? "" : " (" + root + ")");
  }

  /** A name as an identifier in SQL. */
  public static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  private static boolean isClosed(@Nullable Throwable failure) {
    return failure instanceof EOFException
        || (failure instanceof SQLException sql && state(sql).equals(CLOSED))
        || (failure != null && isClosed(failure.getCause()));
  }

  private static boolean isWithoutPrimary(SQLException e) {
    return driverSays(e, "Could not find a server with specified targetServerType: {0}");
  }

  private static boolean isLoginTimeout(SQLException e) {
    return driverSays(e, "Connection attempt timed out.");
  }

  /** The driver's SQLSTATEs are too coarse, and it translates its messages. */
  private static boolean driverSays(SQLException e, String template) {
    String message = String.valueOf(e.getMessage());
    return state(e).startsWith("08")
        && Arrays.stream(GT.tr(template, "\0", "\0").split("\0", -1)).allMatch(message::contains);
  }

  private static boolean poolerSays(SQLException e, Pattern text) {
    return state(e).equals(POOLER) && text.matcher(text(e)).find();
  }

  static String state(SQLException e) {
    return Objects.requireNonNullElse(e.getSQLState(), "");
  }

  /** The server's function that raised the error. Unlike the text, it is never translated. */
  static String routine(SQLException e) {
    ServerErrorMessage error = e instanceof PSQLException own ? own.getServerErrorMessage() : null;
    return error == null ? "" : Objects.requireNonNullElse(error.getRoutine(), "");
  }

  /** The first line, without the severity. */
  static String text(SQLException e) {
    ServerErrorMessage error = e instanceof PSQLException own ? own.getServerErrorMessage() : null;
    return firstLine(error == null ? e.getMessage() : error.getMessage());
  }

  private static String rootText(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null || cause.getMessage() == null
        ? firstLine(failure.getMessage())
        : rootText(cause);
  }

  private static String firstLine(@Nullable String message) {
    return String.valueOf(message).lines().findFirst().orElse("").strip();
  }

  private static @Nullable Throwable cause(Throwable failure, Class<? extends Throwable> type) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return cause;
      }
    }
    return null;
  }

  private static boolean isNetwork(Throwable cause) {
    return cause instanceof SocketException
        || cause instanceof SocketTimeoutException
        || cause instanceof UnknownHostException
        || cause instanceof EOFException;
  }
}
