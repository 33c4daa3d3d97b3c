package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The SQL of a guide runs as it is written, and prints the tables that the guide shows. */
class GuidesPostgresTest {

  /** A block of SQL, and psql's table if a block without a language follows. */
  private static final Pattern EXAMPLE =
      Pattern.compile("```sql\n(.*?)```\n(?:\n```\n(.*?)```)?", Pattern.DOTALL);

  @RegisterExtension private final TestLedger db = TestLedger.create();

  @ParameterizedTest
  @ValueSource(strings = {"schedules", "limits", "reservations", "keys", "delayed-records"})
  void theExamplesPrintWhatTheGuideShows(String guide) throws Exception {
    Matcher example = EXAMPLE.matcher(Files.readString(Path.of("../docs/guides", guide + ".md")));
    int tables = 0;
    try (Connection connection = db.connection();
        Statement statement = connection.createStatement()) {
      statement.execute("set time zone 'UTC'");
      while (example.find()) {
        List<List<String>> printed = lastTable(statement, example.group(1));
        if (example.group(2) != null) {
          assertThat(printed).as(example.group(1)).isEqualTo(cells(example.group(2)));
          tables++;
        }
      }
    }
    assertThat(tables).isPositive();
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
