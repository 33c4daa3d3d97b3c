package io.escapement.spring;

import static io.escapement.spring.OnTaskTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.config.Config;
import io.escapement.tasks.TaskKind;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.resilience.annotation.Retryable;

/** What is decided at the start, without a database. The module's acceptance tests make calls. */
class OnSendTest {

  @TaskKind(value = "welcome", channel = "mail")
  record Welcome() {}

  @TaskKind(value = "bye", channel = "mail")
  record Bye() {}

  private final ApplicationContextRunner application =
      new OnTaskTest().application.withBean(Valid.class);

  static class Valid {
    @OnSend
    void send(Welcome mail) {}
  }

  static class SameRecord extends Valid {}

  static class AlsoAHandler {
    @OnTask
    void run(Welcome mail) {}
  }

  static class NoChannel {
    @OnSend
    void send(OnTaskTest.Close task) {}
  }

  static class OtherParameter {
    @OnSend
    void send(Bye mail, String key) {}
  }

  static class OtherResult {
    @OnSend
    boolean send(Bye mail) {
      return false;
    }
  }

  static class Retries {
    @OnSend
    @Retryable
    void send(Bye mail) {}
  }

  static class OtherContract {
    @OnSend(contract = ChannelContract.IDEMPOTENT)
    void send(Bye mail) {}
  }

  static class UnusedQuery {
    @OnQuery
    QueryResult find(Welcome mail) {
      return new QueryResult.NotFound();
    }
  }

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of(SameRecord.class, "two handlers"),
        Arguments.of(AlsoAHandler.class, "two handlers"),
        Arguments.of(NoChannel.class, "NoChannel.send: its first parameter must be a record with"),
        Arguments.of(OtherParameter.class, "Task or Call"),
        Arguments.of(OtherResult.class, "void or SendResult"),
        Arguments.of(Retries.class, "could repeat an accepted call"),
        Arguments.of(OtherContract.class, "another contract or other times"),
        Arguments.of(UnusedQuery.class, "would never be called"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aWrongMethodEndsTheStartWithOneLine(Class<?> bean, String words) {
    assertRefused(application.withBean(bean), words);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sms.contract=once                      | channels.sms: contract is 'once'; set it to
          sms.timeout=5s                         | contract is missing
          mail.timeout=5                         | timeout is '5'; write a number with its unit
          mail.contrat=opaque                    | has the keys [contrat]
          mail.settle=1s                         | only for the contract queryable
          mail.keyRetention=1d                   | only for the contract idempotent
          mail.contract=queryable                | settle is missing
          mail.contract=queryable,mail.settle=1s | exactly one @OnQuery method
          """)
  void aWrongPropertyEndsTheStartWithOneLine(String properties, String words) {
    String[] all = properties.replaceAll("^|,", "$0escapement.channels.").split(",", -1);
    assertRefused(application.withPropertyValues(all), words);
  }

  @Test
  void methodsShareAChannelWhosePropertiesTakePrecedence() {
    application
        .withBean(OtherContract.class)
        .withPropertyValues("escapement.channels.mail.contract=Opaque")
        .run(
            context ->
                assertThat(
                        context
                            .getBean(ApplicationTasks.class)
                            .channels()
                            .open(Config.defaults(), List.of()))
                    .extracting(Channel::name)
                    .containsExactly("mail"));
  }
}
