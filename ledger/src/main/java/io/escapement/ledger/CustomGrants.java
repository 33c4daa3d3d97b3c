package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;

/**
 * Keeps what an operator has granted on single functions. A function that gains a parameter is
 * dropped and created again, and its migration knows only Escapement's roles.
 */
final class CustomGrants extends BaseCallback {

  private record Grant(String function, String statement) {}

  private static final String GRANTS =
      """
      select 'escapement.' || p.proname, format('grant execute on routine escapement.%I to %s%s',
        p.proname, a.grantee::regrole, case when a.is_grantable then ' with grant option' end)
      from pg_proc p, aclexplode(p.proacl) a
      where p.pronamespace = to_regnamespace('escapement') and a.grantee not in (0, p.proowner)
        and a.grantee::regrole::text !~ '^escapement_(ingest|relay|dispatcher|operator|reader|app)$'""";

  private List<Grant> before = List.of();

  @Override
  public boolean supports(Event event, Context context) {
    return event == Event.BEFORE_MIGRATE || event == Event.AFTER_EACH_MIGRATE;
  }

  @Override
  public void handle(Event event, Context context) {
    Connection connection = context.getConnection();
    try {
      if (event == Event.BEFORE_MIGRATE && before.isEmpty()) {
        before = grants(connection);
      } else if (event == Event.AFTER_EACH_MIGRATE && !before.isEmpty()) {
        List<Grant> now = grants(connection);
        for (Grant grant : before) {
          if (!now.contains(grant) && exists(connection, grant.function())) {
            Sql.execute(connection, grant.statement());
          }
        }
      }
    } catch (SQLException e) {
      throw new FlywayException(e.getMessage(), e);
    }
  }

  private static List<Grant> grants(Connection connection) throws SQLException {
    return Sql.list(connection, Grant.class, GRANTS);
  }

  private static boolean exists(Connection connection, String function) throws SQLException {
    return Sql.list(connection, Boolean.class, "select to_regproc(?) is not null", function)
        .getFirst();
  }
}
