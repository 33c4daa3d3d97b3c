package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code may_use_kind} answers as {@code has_right} does, whatever the grants and the owner. */
class RightShortcutsPostgresTest {

  /** Enqueue, claim and the source of a grant. A null means that there is no grant. */
  private static final List<String> GRANTS =
      List.of(
          "null, null, null",
          "true, true, null",
          "true, false, null",
          "false, true, null",
          "true, true, '/shop'",
          "true, false, '/shop'",
          "false, false, '/shop'");

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @BeforeEach
  void setUp() {
    sql.run("select setup_application('shortcut_shop', null, 'shop')");
    sql.run(
        """
        create function pg_temp.ask() returns setof text language sql security definer as $$
          select case when may_use_kind(r, k) = has_right(r, k) then has_right(r, k)::text
                 else concat_ws(' ', 'differ', r, k) end
          from unnest('{enqueue,claim}'::text[]) r, unnest('{shop.a,shop.undeclared,plain}'::text[]) k
        $$;
        grant execute on function pg_temp.ask to shortcut_shop""");
  }

  @Test
  void theyAgree() {
    List<String> answers = answers();

    assertThat(answers).noneMatch(answer -> answer.startsWith("differ"));
    assertThat(answers).contains("true", "false");
  }

  @Test
  void aShortcutThatIgnoresTheOwnerIsFound() {
    sql.run("begin");
    String original = sql.run("select pg_get_functiondef('may_use_kind'::regproc)").getFirst();
    sql.run(original.replace(" and source = v_owner", ""));

    assertThat(answers()).anyMatch(answer -> answer.startsWith("differ"));
    sql.run("rollback");
  }

  private List<String> answers() {
    List<String> answers = new ArrayList<>();
    for (String owner : List.of("null", "'/shop'", "'/booking'")) {
      for (String prefix : GRANTS) {
        for (String name : GRANTS) {
          sql.run(
              """
              delete from kind_grant;
              delete from kind_declaration;
              delete from application_login;
              insert into kind_declaration select k, %1$s from unnest('{shop.a,plain}'::text[]) k;
              insert into kind_grant
              select 'shortcut_shop', p, e::boolean, c::boolean, true, s
              from (values ('shop.*', %2$s), ('shop.a', %3$s), ('plain', %3$s), ('other', true, true, null)) g(p, e, c, s)
              where e is not null;
              -- An application's login always has a row for its default grant, be it revoked.
              insert into application_login select login, '/shop' from kind_grant where pattern = 'shop.*'"""
                  .formatted(owner, prefix, name));
          for (String answer : ask()) {
            answers.add(
                answer.replace("differ", "differ: %s; %s; %s;".formatted(owner, prefix, name)));
          }
        }
      }
    }
    return answers;
  }

  private List<String> ask() {
    sql.run("set session authorization shortcut_shop");
    List<String> answers = sql.run("select pg_temp.ask()");
    sql.run("reset session authorization");
    return answers;
  }
}
