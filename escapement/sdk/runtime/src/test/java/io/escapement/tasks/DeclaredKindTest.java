package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.escapement.api.HandlerResult;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Payloads, annotations and arguments; nothing here reaches a database. */
class DeclaredKindTest {

  @TaskKind("greet")
  record Greet(String guestName) {
    Greet {
      if ("nobody".equals(guestName)) {
        throw new IllegalArgumentException("somebody is required");
      }
    }
  }

  @TaskKind("tick")
  record Tick() {}

  record Broken(int value) {
    @Override
    public int value() {
      throw new IllegalStateException("two\nlines");
    }
  }

  private static final JdbcTasks SHOP = JdbcTasks.builder("shop").build();

  static List<PayloadCodec> codecs() {
    return List.of(new Jackson2Codec(), new Jackson3Codec());
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void recordsSurviveAndNewMembersAreIgnored(PayloadCodec codec) {
    JdbcTasks tasks = JdbcTasks.builder("shop").codec(codec).build();
    DeclaredKind<Greet> kind = tasks.kind(Greet.class);
    Greet odd = new Greet("Zoë \0 \uD83D\uDE00 \uD800 '\"");
    assertThat(kind.read(new String(kind.payloads.write(odd, () -> false), UTF_8).getBytes(UTF_8)))
        .isEqualTo(odd);
    assertThat(kind.read("{\"guestName\":\"a\",\"new\":1}".getBytes(UTF_8)))
        .isEqualTo(new Greet("a"));
    assertThat(tasks.kind(Tick.class).payloads.write(new Tick(), () -> false))
        .asString(UTF_8)
        .isEqualTo("{}");
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void whatIsNotExactlyOneRecordIsUnreadable(PayloadCodec codec) {
    DeclaredKind<Greet> kind = JdbcTasks.builder("shop").codec(codec).build().kind(Greet.class);
    for (String data :
        List.of("", " ", "null", "{} x", "{}{}", "[1]", "{", "{\"guestName\":\"nobody\"}")) {
      assertThatThrownBy(() -> kind.read(data.getBytes(UTF_8)), data)
          .isInstanceOf(UnreadablePayloadException.class)
          .hasMessageStartingWith("the payload can't be read as " + Greet.class.getName())
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  void theApplicationsMapperIsUsed() {
    for (PayloadCodec codec :
        List.of(
            new Jackson2Codec(
                new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)),
            new Jackson3Codec(
                JsonMapper.builder()
                    .propertyNamingStrategy(
                        tools.jackson.databind.PropertyNamingStrategies.SNAKE_CASE)
                    .build()))) {
      DeclaredKind<Greet> kind = JdbcTasks.builder("shop").codec(codec).build().kind(Greet.class);
      byte[] json = kind.payloads.write(new Greet("anna"), () -> false);
      assertThat(json).asString(UTF_8).isEqualTo("{\"guest_name\":\"anna\"}");
      assertThat(kind.read(json)).isEqualTo(new Greet("anna"));
    }
  }

  @Test
  void withoutJackson3TheDefaultIsJackson2() throws Exception {
    List<URL> others = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!entry.isEmpty() && !entry.contains("tools" + File.separator + "jackson")) {
        others.add(Path.of(entry).toUri().toURL());
      }
    }
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(others.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      // Jackson looks for its modules there.
      Thread.currentThread().setContextClassLoader(loader);
      assertThatThrownBy(() -> loader.loadClass(JsonMapper.class.getName()))
          .isInstanceOf(ClassNotFoundException.class);
      Object builder =
          loader
              .loadClass(JdbcTasks.class.getName())
              .getMethod("builder", String.class)
              .invoke(null, "shop");
      assertThat(builder.getClass().getMethod("build").invoke(builder))
          .extracting("codec.class.simpleName")
          .isEqualTo("Jackson2Codec");
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
    assertThat(SHOP).extracting("codec").isInstanceOf(Jackson3Codec.class);
  }

  @Test
  void aWrongAnnotationIsNamedWithItsFix() {
    record Plain() {}
    @TaskKind("a/b")
    record Slash() {}
    @TaskKind(value = "a", timeout = "10 minutes")
    record Timeout() {}
    @TaskKind(value = "a", queue = "My Queue")
    record Queue() {}
    @TaskKind(value = "a", maxAttempts = -1)
    record Attempts() {}
    assertRefused(() -> SHOP.kind(Plain.class), "Plain names no kind; annotate the record");
    assertRefused(() -> SHOP.kind(Slash.class), "Slash: the name must not contain /");
    assertRefused(() -> SHOP.kind(Timeout.class), "timeout is '10 minutes'; write a number with");
    assertRefused(() -> SHOP.kind(Queue.class), "write up to 100 lower-case letters");
    assertRefused(() -> SHOP.kind(Attempts.class), "maxAttempts must be from 1 to 1000");
  }

  @Test
  void aWrongLimitOrKeyIsNamedWithItsValue() {
    @TaskKind(value = "a", concurrency = 0)
    record Concurrency() {}
    @TaskKind(value = "a", rate = "0/1s")
    record Rate() {}
    @TaskKind(value = "a", rate = "100")
    record NoTime() {}
    @TaskKind(value = "a", rate = "1/1 week")
    record Unit() {}
    @TaskKind(value = "a", rate = "1/1s", burst = 0)
    record Burst() {}
    @TaskKind(value = "a", burst = 5)
    record OnlyBurst() {}
    @TaskKind(value = "a", keyGroup = "account")
    record OnlyGroup() {}
    @TaskKind(value = "a", key = KeyMode.ORDERED, maxWait = "10s")
    record Wait() {}
    assertRefused(() -> SHOP.kind(Concurrency.class), "Concurrency: concurrency is 0; make it 1");
    assertRefused(() -> SHOP.kind(Rate.class), "rate is '0/1s'; make both numbers 1 or more");
    assertRefused(() -> SHOP.kind(NoTime.class), "rate is '100'; write a number and a time");
    assertRefused(() -> SHOP.kind(Unit.class), "rate is '1/1 week'; write a number with its unit");
    assertRefused(() -> SHOP.kind(Burst.class), "burst is 0; make it 1");
    assertRefused(() -> SHOP.kind(OnlyBurst.class), "burst is 5; add a rate");
    assertRefused(() -> SHOP.kind(OnlyGroup.class), "keyGroup is 'account'; add key =");
    assertRefused(() -> SHOP.kind(Wait.class), "maxWait is '10s'; add key = KeyMode.REPLACE");
    assertRefused(() -> TaskOptions.newId().key(1.5), "key is a java.lang.Double");
  }

  @Test
  void formerNamesAreRefusedWhereAGuaranteeWouldNotHoldAcrossThem() {
    @TaskKind(value = "a", formerNames = "a")
    record Itself() {}
    @TaskKind(value = "a", formerNames = "b", concurrency = 1)
    record Alone() {}
    @TaskKind(value = "a", formerNames = "b", rate = "1/1s")
    record Slow() {}
    @TaskKind(value = "a", formerNames = "b", key = KeyMode.REPLACE, keyGroup = "b")
    record Replacing() {}
    @TaskKind(value = "a", formerNames = "b", key = KeyMode.ORDERED)
    record Ordered() {}
    @TaskKind(value = "a", formerNames = "b", key = KeyMode.ORDERED, keyGroup = "b")
    record InItsGroup() {}
    assertRefused(() -> SHOP.kind(Itself.class), "leave out the present name");
    for (var type : List.of(Alone.class, Slow.class, Replacing.class)) {
      assertRefused(() -> SHOP.kind(type), "keep the kind's former name");
    }
    JdbcTasks daily =
        JdbcTasks.builder("shop").recurring(InItsGroup.class, Recurrence.cron("@daily")).build();
    assertRefused(() -> daily.kind(InItsGroup.class), "keep the kind's former name");
    assertRefused(() -> SHOP.kind(Ordered.class), "add keyGroup = \"b\"");
    assertThat(SHOP.kind(InItsGroup.class).formerNames()).containsExactly("b");
  }

  @Test
  void aRecurrenceRefusesWhatWouldBeIgnored() {
    Recurrence daily = Recurrence.cron("0 0 * * *");
    assertRefused(() -> daily.anchor(Instant.EPOCH), "a cron expression has none");
    assertRefused(() -> JdbcTasks.builder("a").recurring(Tick.class, daily.key(1)), "has a key");
    assertRefused(() -> JdbcTasks.builder("a").recurring(Greet.class, daily), "has components");
  }

  @Test
  void wrongIdsAndTimesAreRefusedBeforeAConnectionIsUsed() {
    Tasks tasks = SHOP.on(DeclaredKindTest::noConnection);
    assertRefused(() -> tasks.cancel(Tick.class, null), "save a new entity before");
    assertRefused(() -> tasks.cancel(Tick.class, new Tick()), "pass a string, a whole number");
    assertRefused(() -> tasks.find(Tick.class, ""), "1 to 512 bytes");
    assertRefused(() -> tasks.find(Tick.class, "x".repeat(510)), "id with its kind must have");
    assertRefused(() -> TaskOptions.id("a\nb"), "control characters");
    assertRefused(() -> TaskOptions.id("\uD800"), "unpaired surrogates");
    assertRefused(() -> TaskOptions.newId().in(Duration.ofDays(40_000)), "a hundred years");
    assertRefused(() -> TaskOptions.newId().at(Instant.MAX), "a hundred years");

    UUID uuid = UUID.randomUUID();
    assertThat(TaskOptions.id(uuid).id).isEqualTo(uuid.toString());
    assertThat(TaskOptions.id(17).id).isEqualTo(TaskOptions.id(17L).id);
    assertThat(TaskOptions.id(Cancellation.TOO_LATE).id).isEqualTo("TOO_LATE");
  }

  @Test
  void theSourceComesFromTheApplicationsName() {
    assertThat(JdbcTasks.builder(" Booking Service (EU)").build().source())
        .isEqualTo("/booking-service-eu");
    assertRefused(() -> JdbcTasks.builder("?"), "needs a letter");
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void aResultIsAnyValueWhoseJsonFitsTheLimit(PayloadCodec codec) {
    DeclaredKind<Tick> kind = JdbcTasks.builder("shop").codec(codec).build().kind(Tick.class);
    for (Object value : List.of(new Greet("a"), 17L, true, "x".repeat(262_142))) {
      byte[] json = ((HandlerResult.Done) kind.result(value)).effect();
      assertThat(kind.readResult(json, value.getClass()).orElseThrow()).isEqualTo(value);
    }
    assertThat(kind.result(null)).isEqualTo(HandlerResult.done(null));
    assertThat(kind.readResult("null".getBytes(UTF_8), Greet.class)).isEmpty();
    assertPoisoned(kind.result("x".repeat(262_143)), "has 262145 bytes, and the limit is 262144");
    assertPoisoned(kind.result(new Broken(1)), "the result can't be written as JSON");
  }

  @Test
  void aCodecThatKnowsOnlyPayloadsTakesRecordsAsResults() {
    PayloadCodec jackson = new Jackson2Codec();
    PayloadCodec own =
        new PayloadCodec() {
          @Override
          public byte[] write(Record task) throws IOException {
            return jackson.write(task);
          }

          @Override
          public <T extends Record> T read(byte[] json, Class<T> type) throws IOException {
            return jackson.read(json, type);
          }
        };
    DeclaredKind<Tick> kind = JdbcTasks.builder("shop").codec(own).build().kind(Tick.class);
    byte[] json = ((HandlerResult.Done) kind.result(new Greet("a"))).effect();
    assertThat(kind.readResult(json, Greet.class)).contains(new Greet("a"));
    assertPoisoned(kind.result(17), "implement writeResult");
    assertThatThrownBy(() -> kind.readResult(json, String.class))
        .hasMessageContaining("implement readResult");
  }

  private static void assertPoisoned(HandlerResult result, String part) {
    assertThat(((HandlerResult.Poisoned) result).why()).contains(part).hasLineCount(1);
  }

  private static Connection noConnection() {
    throw new AssertionError("a connection was borrowed");
  }

  private static void assertRefused(Runnable call, String part) {
    assertThatIllegalArgumentException().isThrownBy(call::run).withMessageContaining(part);
  }
}
