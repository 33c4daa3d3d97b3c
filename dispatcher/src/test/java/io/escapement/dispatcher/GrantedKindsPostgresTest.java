package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.ledger.LedgerConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A dispatcher whose login is restricted to some kinds. */
class GrantedKindsPostgresTest {

  private record Accepting(String name) implements Channel {
    @Override
    public SendResult send(Call call) {
      return new SendResult.Accepted("m");
    }
  }

  @Test
  void itRunsWhatIsGrantedAndNamesWhatIsNot(@TempDir Path directory) throws Exception {
    try (DispatcherFixture fixture = new DispatcherFixture(directory)) {
      fixture.db.execute(
          """
          do $$ begin
            create role restricted login password 'restricted' in role escapement_dispatcher;
          exception when duplicate_object then null;
          end $$;
          set search_path = escapement;
          select define_channel(c, 'IDEMPOTENT', '1 minute') from unnest('{mail,bank}'::text[]) c;
          select define_kind(k, p_channels => array[c], p_lease => '5 minutes')
          from (values ('shop.mail', 'mail'), ('hr.mail', 'mail'), ('wire', 'bank')) v(k, c);
          select grant_kind('restricted', 'shop.*')
          """);
      List<String> kinds = List.of("work", "hr.mail", "wire", "shop.mail");
      fixture.submit(kinds.size(), i -> request(kinds.get(i)).kind(kinds.get(i)));
      LedgerConfig login =
          LedgerConfig.of(fixture.db.config().url(), "restricted", "restricted").withPoolSize(12);
      Dispatcher dispatcher =
          fixture.start(
              DispatcherFixture.with(fixture.config(), Map.of("ledger", login)),
              new Channels(List.of(new Accepting("mail"), new Accepting("bank"))),
              handler(Task::data));
      fixture.awaitState("DONE", 1);
      await().until(() -> !dispatcher.report().troubles().isEmpty());
      assertThat(dispatcher.report().troubles())
          .singleElement()
          .asString()
          .contains("not_granted: the login restricted may not claim [wire, work]")
          .contains("select escapement.grant_kind('restricted', 'wire')");
      String attempted = "select kind from escapement.task where attempt > 0";
      assertThat(fixture.db.column(attempted)).containsExactly("shop.mail");

      fixture.db.execute("select escapement.grant_kind('restricted', 'w*')");
      fixture.awaitState("DONE", 3);
      await().until(() -> dispatcher.stats().state().equals("RUNNING"));
      assertThat(fixture.db.column(attempted)).doesNotContain("hr.mail");
    }
  }
}
