package io.escapement.ledger.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.Sql;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mark compares its times for equality, so they must arrive to the microsecond. */
class MarkTimesPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  /** The last year is the control: a double is too coarse there. */
  @ParameterizedTest
  @CsvSource({"2027, true", "2105, true", "2107, false"})
  void secondsAreExact(int year, boolean exact) throws SQLException {
    Instant start = Instant.parse(year + "-06-01T00:00:00Z");
    List<Instant> times =
        LongStream.range(0, 2_000).mapToObj(i -> start.plus(i * 997, ChronoUnit.MICROS)).toList();
    try (Connection connection = db.connection()) {
      List<Instant> arrived =
          Sql.list(
              connection,
              Instant.class,
              "select to_timestamp(unnest(?))",
              Sql.array("float8", times.stream().map(HandlerTransactions::seconds).toList()));

      assertThat(arrived).hasSameSizeAs(times);
      assertThat(arrived.equals(times)).isEqualTo(exact);
    }
  }
}
