package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/** What {@code released/record.sh} has recorded of each release; see {@code work.sql} beside it. */
public enum ReleasedLedger {
  FORMAT_1("74d842f"),
  FORMAT_2("6ea6960"),
  FORMAT_3("c457f33f"),
  FORMAT_4("bfd73d4e");

  /**
   * A request's issued_at stays, because idempotency keys depend on it. Timers are counted by
   * minute, so times move by whole minutes, and without the triggers that count them.
   */
  private static final String MOVE_TIMES =
      """
      do $$ declare v_update text; begin
        for v_update in
          select format('alter table %1$s disable trigger user; update %1$s set %2$s;'
              ' alter table %1$s enable trigger user', attrelid::regclass,
            string_agg(format('%1$I = %1$I + %2$L::interval', attname,
              (select date_trunc('minute', now() - r.at) - interval '10 min'
               from public.recorded r)), ', '))
          from pg_attribute join pg_class c on c.oid = attrelid
          where relnamespace = 'escapement'::regnamespace and relkind = 'r'
            and atttypid = 'timestamptz'::regtype and attname <> 'issued_at'
          group by attrelid
        loop execute v_update; end loop;
      end $$""";

  private final String release;

  ReleasedLedger(String release) {
    this.release = release;
  }

  /**
   * Loads the dump as if it were ten minutes old: its leases have expired and its retries are due.
   * The server must have Escapement's roles.
   */
  public void restore(LedgerConfig owner) throws IOException, SQLException {
    try (InputStream dump = new GZIPInputStream(open(".sql.gz"));
        Connection connection =
            Connections.connect(owner, "preferQueryMode", "simple", "ApplicationName", "restore")) {
      Sql.execute(connection, new String(dump.readAllBytes(), UTF_8));
      Sql.execute(connection, "set time zone 'UTC'; " + MOVE_TIMES);
    }
  }

  List<String> signatures() throws IOException {
    try (InputStream file = open(".signatures")) {
      return new String(file.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private InputStream open(String suffix) {
    return Objects.requireNonNull(
        ReleasedLedger.class.getResourceAsStream("released/" + release + suffix));
  }
}
