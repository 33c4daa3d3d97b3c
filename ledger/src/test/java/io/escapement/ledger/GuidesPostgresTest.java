package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The SQL of a guide runs as it is written, and prints the tables that the guide shows. */
class GuidesPostgresTest {

  /** These need a server of their own: ManagedServerPostgresTest, ProductionEndToEndTest. */
  private static final List<String> RUN_ELSEWHERE =
      List.of("start/running", "guides/failover", "guides/interceptors");

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  static Stream<GuidePage> pagesWithSql() throws IOException {
    return GuidePage.all().stream()
        .filter(page -> page.text().contains("```sql") && !RUN_ELSEWHERE.contains(page.name()));
  }

  @ParameterizedTest
  @MethodSource("pagesWithSql")
  void theExamplesPrintWhatTheGuideShows(GuidePage page) throws Exception {
    try (Connection connection = db.connection();
        Statement statement = connection.createStatement()) {
      statement.execute("set time zone 'UTC'");
      List<List<String>> printed = List.of();
      for (GuidePage.Block block : page.blocks()) {
        if (block.language().equals("sql")) {
          // Logins belong to the server, which other tests share.
          printed = lastTable(statement, block.text().replaceAll("'(shop|mailer)'", "'guide_$1'"));
        } else if (block.language().equals("text")) {
          assertThat(printed).isEqualTo(cells(block.text()));
        }
      }
    }
    assertThat(db.operator().audit()).isEmpty();
  }

  private static List<List<String>> lastTable(Statement statement, String sql) throws SQLException {
    List<List<String>> table = List.of();
    for (boolean rows = statement.execute(sql);
        rows || statement.getUpdateCount() >= 0;
        rows = statement.getMoreResults()) {
      table = rows ? read(statement.getResultSet()) : List.of();
    }
    return table;
  }

  /** The names of the columns, and then the rows. */
  private static List<List<String>> read(ResultSet rows) throws SQLException {
    List<String> names = new ArrayList<>();
    for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
      names.add(rows.getMetaData().getColumnLabel(i));
    }
    List<List<String>> table = new ArrayList<>(List.of(names));
    while (rows.next()) {
      List<String> row = new ArrayList<>();
      for (int i = 1; i <= names.size(); i++) {
        row.add(Objects.toString(rows.getString(i), ""));
      }
      table.add(row);
    }
    return table;
  }

  private static List<List<String>> cells(String table) {
    return table
        .lines()
        .filter(line -> !line.matches("[-+]+"))
        .map(line -> Stream.of(line.split("\\|", -1)).map(String::strip).toList())
        .toList();
  }
}
