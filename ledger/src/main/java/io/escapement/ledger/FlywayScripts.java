package io.escapement.ledger;

import java.io.Reader;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.flywaydb.core.api.ResourceProvider;
import org.flywaydb.core.api.resource.LoadableResource;
import org.jspecify.annotations.Nullable;

/**
 * Gives Flyway the migrations under their {@link SqlScript#flywayName()}, so that it follows {@code
 * order.txt}. In the history, only the description has the position. The script column has the
 * file's own name.
 */
record FlywayScripts(List<SqlScript> scripts) implements ResourceProvider {

  private record HistoryRow(String script, String description) {}

  /**
   * Corrects the positions in the history after {@code order.txt} has changed. Flyway identifies a
   * repeatable migration by its description, and would apply every file again that has moved.
   */
  void updatePositions(Connection connection) throws SQLException {
    String exists = "select to_regclass('escapement.flyway_schema_history') is not null";
    if (!Sql.list(connection, Boolean.class, exists).getFirst()) {
      return;
    }
    String repeatable =
        "select distinct script, description from escapement.flyway_schema_history where version is null";
    for (HistoryRow row : Sql.list(connection, HistoryRow.class, repeatable)) {
      for (SqlScript script : scripts) {
        if (script.name().equals(row.script()) && !script.description().equals(row.description())) {
          Sql.execute(
              connection,
              "update escapement.flyway_schema_history set description = ? where script = ?",
              script.description(),
              script.name());
        }
      }
    }
  }

  /** Flyway asks for the {@code .conf} file of each migration. None has one. */
  @Override
  public @Nullable LoadableResource getResource(String name) {
    return null;
  }

  @Override
  public Collection<LoadableResource> getResources(String prefix, String[] suffixes) {
    return scripts.stream()
        .filter(script -> script.name().startsWith(prefix))
        .filter(script -> Arrays.stream(suffixes).anyMatch(script.name()::endsWith))
        .<LoadableResource>map(
            script -> new TextResource(script.name(), script.flywayName(), script.text()))
        .toList();
  }

  private static final class TextResource extends LoadableResource {
    private final String path;
    private final String filename;
    private final String text;

    TextResource(String path, String filename, String text) {
      this.path = path;
      this.filename = filename;
      this.text = text;
    }

    @Override
    public Reader read() {
      return new StringReader(text);
    }

    @Override
    public String getFilename() {
      return filename;
    }

    @Override
    public String getRelativePath() {
      return path;
    }

    @Override
    public String getAbsolutePath() {
      return path;
    }

    @Override
    public String getAbsolutePathOnDisk() {
      return path;
    }
  }
}
