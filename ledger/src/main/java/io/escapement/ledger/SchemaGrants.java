package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The differences between the grants in the migrations and those in a current ledger, as after
 * {@code pg_restore --no-acl}. Reads only catalogs, so any login can compare them. Grants that
 * operators have added are no difference, except those of a function to everybody.
 */
public final class SchemaGrants {

  /**
   * One difference.
   *
   * @param role who lacks the grant; {@code public} for a function that everybody may call
   * @param fix the statement that removes the difference
   * @param lost false if an operator seems to have made it on purpose
   */
  public record Difference(String role, String fix, boolean lost) {}

  private static final String PUBLIC = "public";

  /** The forms that the migrations use. An operator may revoke their grants to {@code public}. */
  private static final Pattern STATEMENT =
      Pattern.compile(
          "^(?:grant|revoke(?= all on (?:function|procedure))) (\\w+) on (?:function |procedure |schema )?([^;]+?)\\s+(?:to(?: public,)?|from) ([^;]+);",
          Pattern.MULTILINE);

  /**
   * A function's default grant to {@code public} is the first entry of its ACL, while an operator's
   * grant is appended. A complete dump reorders the entries, so their position is used only if the
   * ledger shows other damage.
   */
  private static final String DIFFERENCES =
      """
      with object(privilege, name, target, acl, untouched) as (
        select 'usage', nspname, 'schema escapement', nspacl, false
        from pg_namespace where nspname = 'escapement'
        union all
        select 'select', relname, format('escapement.%I', relname), relacl, false
        from pg_class where relnamespace = to_regnamespace('escapement')
        union all
        select 'execute', proname,
          format('%s escapement.%I(%s)', case prokind when 'p' then 'procedure' else 'function' end,
            proname, oidvectortypes(proargtypes)),
          coalesce(proacl, acldefault('f', proowner)), proacl is null
        from pg_proc where pronamespace = to_regnamespace('escapement')
      ), difference as (
        select w.role, o.*
        from unnest(?::text[], ?::text[], ?::text[]) w(privilege, name, role)
          join object o using (privilege, name)
        where (w.role = 'public') = exists (
          select from aclexplode(o.acl) a
          where lower(a.privilege_type) = w.privilege
            and a.grantee = case w.role when 'public' then 0 else to_regrole(w.role)::oid end)
      )
      select distinct role,
        case role when 'public' then format('revoke all on %s from public', target)
          else format('grant %s on %s to %I', privilege, target, role) end,
        role <> 'public' or acl[array_lower(acl, 1)]::text like '=%'
          and exists (select from difference d where d.untouched or d.role <> 'public')
      from difference order by 2""";

  private SchemaGrants() {}

  public static List<Difference> differences(Connection connection) throws SQLException {
    List<String> privileges = new ArrayList<>();
    List<String> names = new ArrayList<>();
    List<String> roles = new ArrayList<>();
    for (SqlScript script : SqlScript.migrations()) {
      Matcher statement = STATEMENT.matcher(SqlScript.revocations(script.text()) + script.text());
      while (statement.find()) {
        for (String object : words(statement.group(2))) {
          for (String role : words(statement.group(3))) {
            privileges.add(role.equals(PUBLIC) ? "execute" : statement.group(1));
            names.add(object.replace("escapement.", ""));
            roles.add(role);
          }
        }
      }
    }
    return Sql.list(
        connection,
        Difference.class,
        DIFFERENCES,
        Sql.array("text", privileges),
        Sql.array("text", names),
        Sql.array("text", roles));
  }

  private static List<String> words(String list) {
    return List.of(list.strip().split("\\s*,\\s*", -1));
  }
}
