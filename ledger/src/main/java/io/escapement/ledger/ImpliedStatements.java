package io.escapement.ledger;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;

/**
 * Runs in each migration's transaction. It takes the migration's functions away from {@code
 * public}, so that only a grant makes one callable. It also stores the comment above each function
 * and view in the database, where psql's {@code \\df+} and {@code \\d+} show it.
 */
final class ImpliedStatements implements Callback {

  private static final Pattern COMMENTED =
      Pattern.compile(
          "^((?:--.*\\n)+)(?:drop function [^;]+;\\n)?create or replace (function|procedure|view) (escapement\\.\\w+)",
          Pattern.MULTILINE);

  private final List<SqlScript> migrations;

  ImpliedStatements(List<SqlScript> migrations) {
    this.migrations = migrations;
  }

  @Override
  public boolean supports(Event event, Context context) {
    return event == Event.AFTER_EACH_MIGRATE;
  }

  @Override
  public boolean canHandleInTransaction(Event event, Context context) {
    return true;
  }

  @Override
  public void handle(Event event, Context context) {
    try (Statement statement = context.getConnection().createStatement()) {
      statement.execute(of(text(context.getMigrationInfo().getScript())));
    } catch (SQLException e) {
      throw new FlywayException(e.getMessage(), e);
    }
  }

  static String of(String migration) {
    StringBuilder statements = new StringBuilder(SqlScript.revocations(migration));
    Matcher found = COMMENTED.matcher(migration);
    while (found.find()) {
      String comment = found.group(1).replaceAll("(?m)^-- ?", "").strip().replace("'", "''");
      statements.append(
          "comment on " + found.group(2) + " " + found.group(3) + " is '" + comment + "';\n");
    }
    return statements.toString();
  }

  private String text(String name) {
    return migrations.stream()
        .filter(script -> script.name().equals(name))
        .findAny()
        .orElseThrow()
        .text();
  }

  @Override
  public String getCallbackName() {
    return "implied statements";
  }
}
