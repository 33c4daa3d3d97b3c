package com.example.shop;

import static com.example.Servers.admin;
import static com.example.Servers.await;
import static com.example.Servers.newId;
import static com.example.Servers.scripted;
import static com.example.shop.Shop.CONTEXT;
import static com.example.shop.Shop.tasks;
import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.providers.Bank;
import com.example.providers.Bank.Refund;
import com.example.providers.Mailer.Mail;
import io.escapement.api.Snooze;
import io.escapement.tasks.TaskKind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mail.javamail.JavaMailSenderImpl;

/** Channels that the application has declared with its own login. */
class ProviderCallsTest {

  @TaskKind("bank.refund")
  record Unreadable(String id) {}

  @TaskKind("shop.newer")
  record OfANewerVersion(long id) {}

  private final JavaMailSenderImpl sender = CONTEXT.getBean(JavaMailSenderImpl.class);

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          anna@example.com, greeting, 421 busy,      DONE: REFUSED ACCEPTED, 1
          anna@example.com, RCPT,     451 try later, DONE: REFUSED ACCEPTED, 1
          anna@example.com, .,        451 try later, DONE: REFUSED ACCEPTED, 1
          anna@example.com, MAIL,     550 not you,   FAILED: REJECTED,       0
          anna@example.com, RCPT,     550 no user,   FAILED: REJECTED,       0
          anna@example.com, .,        550 spam,      FAILED: REJECTED,       0
          anna@example.com, .,        drop,          PARKED: IO_ERROR,       1
          anna@example.com, QUIT,     drop,          DONE: ACCEPTED,         1
          <anna,            never,    drop,          FAILED: REJECTED,       0
          """)
  void aMailIsRetriedOnlyIfItWasNotSent(
      String to, String step, String fault, String expected, int queued) throws IOException {
    try (SmtpMock server = new SmtpMock(step, fault)) {
      sender.setPort(server.port());
      long id = newId();
      tasks.schedule(new Mail(to, "Hello", "Welcome"), id(id));
      assertThat(end("mail.send/" + id)).isEqualTo(expected);
      assertThat(server.queued).hasValue(queued);
    }
  }

  @Test
  void aMailIsRetriedAfterARefusedConnection() throws IOException {
    try (Socket notListening = new Socket();
        SmtpMock server = new SmtpMock("never", "drop")) {
      notListening.bind(new InetSocketAddress("127.0.0.1", 0));
      sender.setPort(notListening.getLocalPort());
      long id = newId();
      tasks.schedule(new Mail("anna@example.com", "Hello", "Welcome"), id(id));
      await().until(() -> !history("mail.send/" + id).isEmpty());
      sender.setPort(server.port());
      assertThat(end("mail.send/" + id)).matches("DONE: (REFUSED )+ACCEPTED");
      assertThat(server.queued).hasValue(1);
    }
  }

  @Test
  void afterAnExceptionTheProviderIsAskedBeforeItIsCalledAgain() {
    long id =
        scripted(
            refund ->
                attempt -> {
                  if (attempt.attempt() > 1) {
                    Bank.ACCEPTED.add(attempt.idempotencyKey());
                  }
                  throw new IOException("no answer");
                });
    tasks.schedule(new Refund(id), id(id));
    assertThat(end("bank.refund/" + id))
        .isEqualTo("DONE: IO_ERROR QUERY_NOT_FOUND IO_ERROR QUERY_FOUND");
  }

  @Test
  void aSnoozeIsNotSentAndUsesNoTry() {
    List<Integer> triesLeft = new CopyOnWriteArrayList<>();
    long id =
        scripted(
            refund ->
                attempt -> {
                  triesLeft.add(attempt.triesLeft());
                  if (triesLeft.size() == 1) {
                    throw new Snooze(Duration.ofMillis(10));
                  }
                });
    tasks.schedule(new Refund(id), id(id));
    assertThat(end("bank.refund/" + id)).isEqualTo("DONE: RELEASED ACCEPTED");
    assertThat(triesLeft).containsExactly(19, 19);
  }

  @Test
  void anUnreadablePayloadIsNotSent() {
    long id = newId();
    tasks.schedule(new Unreadable("not a number"), id(id));
    assertThat(end("bank.refund/" + id)).isEqualTo("FAILED: REJECTED");
  }

  @Test
  void aKindWithoutAMethodWaitsForAnotherInstance() {
    admin.sql("select escapement.define_kind('shop.newer', 'shop', '{mail}')").query().singleRow();
    tasks.schedule(new OfANewerVersion(1), id(1));
    assertThat(await().until(() -> history("shop.newer/1"), seen -> !seen.isEmpty()))
        .isEqualTo("SCHEDULED: RELEASED");
    tasks.cancel(OfANewerVersion.class, 1);
  }

  private static String end(String event) {
    return await().until(() -> history(event), seen -> seen.matches("(DONE|FAILED|PARKED).*"));
  }

  /** The state and the outcomes of the attempts; empty before the first. */
  private static String history(String event) {
    return admin
        .sql(
            """
            select case when t.state = 'UNKNOWN' and t.due_at is null then 'PARKED'
                        else t.state::text end
                   || ': ' || string_agg(a.outcome, ' ' order by a.number)
            from escapement.intent i join escapement.task t on t.intent_id = i.id
              join escapement.attempt a on a.task_id = t.id
            where i.event_id = ? group by t.state, t.due_at""")
        .param(event)
        .query(String.class)
        .optional()
        .orElse("");
  }
}
