package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestTest {

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private final Request template = Request.of("work", () -> now);

  @Test
  void delayAndExpiryCountFromTheirOwnCalls() {
    now = now.plus(Duration.ofDays(10));
    Instant first = now;
    Request delayed = template.in(MINUTE);
    Request expiring = template.within(HOUR);
    now = now.plusSeconds(22);

    assertThat(moment(delayed.within(HOUR), "delayms")).isEqualTo(first.plus(MINUTE));
    assertThat(moment(delayed.within(HOUR), "ttlms")).isEqualTo(now.plus(HOUR));
    assertThat(moment(expiring.in(MINUTE), "delayms")).isEqualTo(now.plus(MINUTE));
    assertThat(moment(expiring.in(MINUTE), "ttlms")).isEqualTo(first.plus(HOUR));
  }

  @Test
  void aCopyWithAnotherIdentityIsIssuedWhenItIsMade() {
    Request delayed = template.in(MINUTE);
    now = now.plusSeconds(22);
    Request old = delayed.within(HOUR);
    now = now.plus(Duration.ofDays(10));
    for (Request copy : List.of(old.id("2"), old.source("/other"), old.subject("ann"))) {
      assertThat(copy.attributes()).containsEntry("time", now.toString());
      assertThat(moment(copy, "delayms")).isEqualTo(now.plus(MINUTE));
      assertThat(moment(copy, "ttlms")).isEqualTo(now.plus(HOUR));
    }
  }

  @Test
  void aCopyWithTheSameIdentityKeepsItsTimes() {
    Request request = template.id("1").in(MINUTE).maxAttempts(2);
    now = now.plus(HOUR);
    assertThat(request.id("1").maxAttempts(2).attributes()).isEqualTo(request.attributes());
  }

  @Test
  void theLastDueTimeCounts() {
    assertThat(template.at(now).in(MINUTE).attributes()).doesNotContainKey("dueat");
    assertThat(template.in(MINUTE).at(now).id("2").attributes()).doesNotContainKey("delayms");
  }

  @Test
  void aCommandHasTheRecordKeyOfItsRequestInEveryForm() {
    String data = "{\"reason\":\"}]\\\"\",\"event_id\":\"17\"}";
    String head = "{\"source\":\"/me\",\"id\":\"c\",\"type\":\"escapement.cancel\",";
    String encoded = Base64.getEncoder().encodeToString(data.getBytes(UTF_8));
    assertThat(
            List.of(
                Request.of("escapement.cancel").source("/me").id("c").data(data),
                event(head + "\"data\":" + data + "}"),
                event(head + "\"data_base64\":\"" + encoded + "\"}")))
        .allSatisfy(
            command -> {
              assertThat(command.identity()).isEqualTo("/me|17");
              assertThat(command.answerKeys("north")).containsExactly("/me|c");
              assertThat(command.repeated().identity()).isEqualTo("/me|17");
              assertThat(command.repeated().answerKeys("north")).doesNotContain("/me|c");
            });
  }

  @Test
  void anEventWithinTheLimitsHasItsKeyAndIsSentAsItIs() {
    String identity = "\"source\":\"/me\",\"id\":\"1\"";
    for (String json :
        List.of(
            "{\"data\":" + "[".repeat(150) + "]".repeat(150) + "," + identity + "}",
            "{\"data\":" + "[".repeat(999) + "]".repeat(999) + "," + identity + "}",
            "{\"data\":" + "7".repeat(1_200) + "," + identity + "}",
            "\uFEFF{" + identity + "}",
            "{" + identity + ",\"data\":oops")) {
      Request request = event(json);
      assertThat(request.identity()).as(json).isEqualTo("/me|1");
      assertThat(request.refusal()).isNull();
      assertThat(request.value()).isEqualTo(json.getBytes(UTF_8));
    }
  }

  @Test
  void aTenantThatIsWrittenAsANumberIsInTheKeyOfARecipient() {
    Request request = event("{\"source\":\"/me\",\"id\":\"1\",\"tenant\":17}");
    assertThat(request.attributes()).containsEntry("tenant", "17");
  }

  private static Request event(String json) {
    return Request.ofEvent(json.getBytes(UTF_8));
  }

  private static Instant moment(Request request, String attribute) {
    return Instant.parse(request.attributes().get("time"))
        .plusMillis(Long.parseLong(request.attributes().get(attribute)));
  }
}
