package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/** A record arrives as it was scheduled, or is refused at once. */
class PayloadsTest {

  private static final ZonedDateTime FEBRUARY =
      ZonedDateTime.parse("2027-02-01T00:30+01:00[Europe/Berlin]");

  sealed interface Payment {}

  record Card(String number) implements Payment {}

  record Transfer(String account) implements Payment {}

  record Pay(Payment payment) {}

  static final class Money {
    public final long cents;

    Money(long cents, String currency) {
      this.cents = currency.isEmpty() ? 0 : cents;
    }

    Money(long euros, long cents) {
      this.cents = 100 * euros + cents;
    }
  }

  record Refund(Money amount) {}

  record Envelope<T>(T body, Map<String, Object> notes) {
    Envelope(T body) {
      this(body, Map.of("size", 1));
    }
  }

  record Close(ZonedDateTime zoned, List<OffsetDateTime> offsets) {
    Close(ZonedDateTime time) {
      this(time, List.of(time.toOffsetDateTime()));
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // It is never equal to its copy.
  record Signed(ZonedDateTime at, byte[] signature) {}

  record Patterned(@JsonFormat(pattern = "yyyy-MM-dd HH:mm XXX") ZonedDateTime at) {}

  record InUtc(
      @JsonFormat(
              shape = JsonFormat.Shape.STRING,
              pattern = "yyyy-MM-dd HH:mm XXX",
              timezone = "UTC")
          OffsetDateTime at) {}

  static final class Entity {
    String label;

    Entity() {}

    private Entity(String label) {
      this.label = label;
    }
  }

  record Send(Entity invoice) {}

  record Cached(long id, @JsonIgnore String text, Object loose) {}

  static List<PayloadCodec> codecs() {
    TimeZone utc = TimeZone.getTimeZone("UTC");
    return List.of(
        new Jackson2Codec(),
        new Jackson3Codec(),
        // It writes times as numbers.
        new Jackson2Codec(new ObjectMapper().findAndRegisterModules().setTimeZone(utc)),
        new Jackson3Codec(JsonMapper.builder().defaultTimeZone(utc).build()));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void whatCannotBeReadIsRefusedUnlessAnotherProgramReadsIt(PayloadCodec codec) throws IOException {
    for (Record task : List.of(new Pay(new Card("4242")), new Refund(new Money(1, 2)))) {
      Payloads<?> unknown = new Payloads<>(task.getClass(), null, codec);
      assertThatIllegalArgumentException()
          .isThrownBy(() -> unknown.write(task, () -> false))
          .withMessageContainingAll("would fail when it is due", task.getClass().getName())
          .withMessageNotContaining("\n");
      assertThat(unknown.write(task, () -> true)).isEqualTo(codec.write(task));
      unknown.handledHere();
      assertThatIllegalArgumentException().isThrownBy(() -> unknown.write(task, () -> true));
    }
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void changesThatMayBeIntendedAreAccepted(PayloadCodec codec) {
    assertThat(arrived(new Cached(1, "text", new Card("4242")), Cached.class, codec))
        .isEqualTo(new Cached(1, null, Map.of("number", "4242")));
    assertThat(arrived(new Patterned(FEBRUARY), Patterned.class, codec)).isNotNull();
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aGenericRecordIsReadWithTheTypeOfItsHandler(PayloadCodec codec) {
    Type ofCards = new TypeReference<Envelope<List<Card>>>() {}.getType();
    List<Card> cards = List.of(new Card("4242"));
    assertThat(arrived(new Envelope<>(cards), ofCards, codec).body()).isEqualTo(cards);
    Type ofAnything = new TypeReference<Envelope<?>>() {}.getType();
    assertThat(arrived(new Envelope<>(cards), ofAnything, codec).body()).isInstanceOf(List.class);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> arrived(new Envelope<>(List.of(new Transfer("DE02"))), ofCards, codec));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void withoutItsTypeTheLogWarnsIfACastWouldFail(PayloadCodec codec) {
    for (Object body :
        List.of(new Card("4242"), List.of(new Card("4242")), Set.of("a"), 1L, UUID.randomUUID())) {
      assertThat(warnings(new Envelope<>(body), codec))
          .singleElement()
          .asString()
          .contains("arrives as", "payloadType");
    }
    for (Object body : List.of("text", List.of("a"), Map.of("a", true))) {
      assertThat(arrived(new Envelope<>(body), Envelope.class, codec).body()).isEqualTo(body);
      assertThat(warnings(new Envelope<>(body), codec)).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aTimeKeepsItsOffsetAndItsRegion(PayloadCodec codec) {
    assertThat(arrived(new Close(FEBRUARY), Close.class, codec)).isEqualTo(new Close(FEBRUARY));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aTimeForAnotherProgramIsWrittenAsTheMapperDoes(PayloadCodec codec) throws IOException {
    Close task = new Close(FEBRUARY);
    assertThat(new Payloads<>(Close.class, null, codec).write(task, () -> true))
        .isEqualTo(codec.write(task));
  }

  @Test
  void aTimeThatWasStoredWithoutItsRegionArrivesInItsMonth() {
    byte[] stored = "{\"zoned\":\"2027-02-01T00:30:00+01:00\"}".getBytes(UTF_8);
    for (PayloadCodec codec : codecs()) {
      assertThat(new Payloads<>(Close.class, Close.class, codec).read(stored).zoned())
          .hasToString("2027-02-01T00:30+01:00");
    }
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aPayloadIsTheSameDataWithAndWithoutItsZones(PayloadCodec codec) throws IOException {
    Payloads<Signed> signed = new Payloads<>(Signed.class, Signed.class, codec);
    Signed task = new Signed(FEBRUARY, new byte[] {1});
    assertThat(signed.isSame(task, codec.write(task))).isTrue();
    assertThat(signed.isSame(task, signed.write(task, () -> false))).isTrue();

    Payloads<Close> close = new Payloads<>(Close.class, Close.class, codec);
    byte[] stored = close.write(new Close(FEBRUARY), () -> false);
    assertThat(close.isSame(new Close(FEBRUARY.withZoneSameInstant(ZoneOffset.UTC)), stored))
        .isTrue();
    assertThat(close.isSame(new Close(FEBRUARY.plusHours(1)), stored)).isFalse();
  }

  @Test
  void theLogWarnsOfValuesThatJsonDoesNotKeep() {
    Record loose = new Cached(1, null, Map.of("amount", new BigDecimal("1234567890123456.10")));
    assertThat(warnings(loose, new Jackson3Codec()).toString())
        .contains("a java.math.BigDecimal arrives as a java.lang.Double");
    assertThat(warnings(new Send(new Entity("march")), new Jackson3Codec()).toString())
        .contains("Entity arrives without its fields");
    assertThat(warnings(new Cached(1, "ignored", List.of("a")), new Jackson3Codec())).isEmpty();
  }

  @Test
  void theLogWarnsOfATimeThatAFormatMoves() {
    assertThat(warnings(new InUtc(FEBRUARY.toOffsetDateTime()), new Jackson2Codec()))
        .singleElement()
        .asString()
        .contains("2027-02-01T00:30+01:00 arrives as 2027-01-31T23:30Z");
    assertThat(warnings(new Close(FEBRUARY), new Jackson2Codec())).isEmpty();
  }

  /** What this thread logs when it writes a record twice for its own handler. */
  private static List<String> warnings(Record task, PayloadCodec codec) {
    Thread own = Thread.currentThread();
    List<String> lines = new ArrayList<>();
    AppenderBase<ILoggingEvent> log =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (Thread.currentThread().equals(own)) {
              lines.add(event.getFormattedMessage());
            }
          }
        };
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(Payloads.class);
    logger.addAppender(log);
    try {
      Payloads<?> payloads = new Payloads<>(task.getClass(), task.getClass(), codec);
      assertThat(payloads.write(task, () -> false)).isEqualTo(payloads.write(task, () -> false));
    } finally {
      logger.detachAppender(log);
    }
    return lines;
  }

  @SuppressWarnings("unchecked")
  private static <T extends Record> T arrived(T task, Type handledAs, PayloadCodec codec) {
    Payloads<T> payloads = new Payloads<>((Class<T>) task.getClass(), handledAs, codec);
    return payloads.read(payloads.write(task, () -> false));
  }
}
