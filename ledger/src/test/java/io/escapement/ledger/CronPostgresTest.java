package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.operations.ServerChecks;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.support.CronExpression;

/** Which instants a cron expression or an interval means. Times are UTC, by default in 2027. */
class CronPostgresTest {

  private static TestLedger db;
  private static OwnerSession sql;
  private static Connection session;

  @BeforeAll
  static void open() throws SQLException {
    db = TestLedger.create();
    session = db.openSession();
    sql = new OwnerSession(db);
    sql.run("set time zone 'Pacific/Chatham'"); // must not matter
  }

  @AfterAll
  static void close() throws SQLException {
    session.close();
    sql.close();
    db.drop();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          30 2 * * *  | Europe/Berlin       | 03-28T01:10 | 03-28T01:30 03-29T00:30
          30 2 * * *  | Europe/Berlin       | 10-30T12:00 | 10-31T00:30 11-01T01:30
          0 2,3 * * * | America/New_York    | 03-14T00:00 | 03-14T07:00 03-15T06:00
          0 * * * *   | America/New_York    | 11-07T04:30 | 11-07T05:00 11-07T06:00 11-07T07:00
          15 2 * * *  | Australia/Lord_Howe | 10-02T00:00 | 10-02T15:45 10-03T15:15
          0 0 * * *   | America/Santiago    | 09-04T12:00 | 09-05T04:00 09-06T03:00
          0 */2 * * * | Africa/Cairo        | 04-29T20:00 | 04-29T23:00 04-30T01:00
          0 9 * * *   | GMT                 | 07-15T00:00 | 07-15T09:00
          0 9 * * *   | Z                   | 07-15T00:00 | 07-15T09:00
          0 9 * * *   | America/Vancouver   | 01-15T00:00 | 01-15T16:00
          """)
  void aMissingTimeMovesForwardAndARepeatedOneFiresOnceUnlessTheHourIsAStar(
      String cron, String zone, String after, String next) {
    assertNext("'%s', '%s'".formatted(cron, zone), after, next);
  }

  @Test
  void theDoctorReadsTheSameZoneData() {
    ServerChecks server = new ServerChecks(db.config());
    LocalDateTime nine = LocalDateTime.parse("2027-01-15T09:00");
    assertThat(server.instantOf(nine, "America/Vancouver"))
        .contains(Instant.parse("2027-01-15T16:00:00Z"));
    assertThat(server.instantOf(nine, "Mars/Olympus")).isEmpty();
  }

  /** 1 January 2027 is a Friday. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          * * * * *              | 01-01T00:01 01-01T00:02
          10-30/10,45 1 * * *    | 01-01T01:10 01-01T01:20 01-01T01:30 01-01T01:45 01-02T01:10
          50/5 */12 * * *        | 01-01T00:50 01-01T00:55 01-01T12:50
          0 0 * * 0              | 01-03T00:00 01-10T00:00
          0 0 * * 7              | 01-03T00:00 01-10T00:00
          0 0 ? * sat-Sun,WED    | 01-02T00:00 01-03T00:00 01-06T00:00 01-09T00:00
          0 0 5 * MON            | 01-04T00:00 01-05T00:00 01-11T00:00
          0 0 */2 * MON          | 01-11T00:00 01-25T00:00 02-01T00:00
          0 0 1 JUL,nov-DEC ?    | 07-01T00:00 11-01T00:00 12-01T00:00 2028-07-01T00:00
          0 0 31 * *             | 01-31T00:00 03-31T00:00 05-31T00:00
          0 0 15,L 2 *           | 02-15T00:00 02-28T00:00 2028-02-15T00:00 2028-02-29T00:00
          0 0 29 2 *             | 2028-02-29T00:00 2032-02-29T00:00
          0 0 29 2 */7           | 2032-02-29T00:00 2060-02-29T00:00 2088-02-29T00:00 2128-02-29T00:00
          @hourly                | 01-01T01:00 01-01T02:00
          @daily                 | 01-02T00:00 01-03T00:00
          @midnight              | 01-02T00:00 01-03T00:00
          @weekly                | 01-03T00:00 01-10T00:00
          @monthly               | 02-01T00:00 03-01T00:00
          @yearly                | 2028-01-01T00:00 2029-01-01T00:00
          @annually              | 2028-01-01T00:00 2029-01-01T00:00
          0  30 9 * * MON-FRI    | 01-01T09:30 01-04T09:30
          0 0 0 L * ?            | 01-31T00:00 02-28T00:00
          0 0 0 * * 1-5/2        | 01-04T00:00 01-06T00:00 01-08T00:00 01-11T00:00
          """)
  void fieldsTakeNamesRangesStepsAndLists(String cron, String next) {
    assertNext("'%s'".formatted(cron), "01-01T00:00", next);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          crontab    | 5 4 * * sun               | 01-03T04:05 01-10T04:05
          crontab    | 0 9 * January Monday-tues | 01-04T09:00 01-05T09:00 01-11T09:00
          crontab    | 0 22-1 * * *              | 01-01T01:00 01-01T22:00 01-01T23:00 01-02T00:00
          crontab    | 0 9 * * 6-1               | 01-02T09:00 01-03T09:00 01-04T09:00 01-09T09:00
          crontab    | 0 9 1 DEC-JAN *           | 01-01T09:00 12-01T09:00
          Kubernetes | 0 0 13 * 5                | 01-08T00:00 01-13T00:00 01-15T00:00
          Kubernetes | 0 0-23/12 ? * 1           | 01-04T00:00 01-04T12:00 01-11T00:00
          Spring     | 0 0 9 * * 1-5             | 01-01T09:00 01-04T09:00
          Spring     | 0 0 9 ? * MON#1           | 01-04T09:00 02-01T09:00
          Spring     | 0 0 9 ? * FRI#5           | 01-29T09:00 04-30T09:00
          Spring     | 0 0 9 * * 5L              | 01-29T09:00 02-26T09:00
          Spring     | 0 0 9 * * SUNL            | 01-31T09:00 02-28T09:00
          Spring     | 0 0 9 L-3 * *             | 01-28T09:00 02-25T09:00
          Spring     | 0 0 9 LW * *              | 01-29T09:00 02-26T09:00 03-31T09:00
          Quartz     | 0 15 10 ? * MON-FRI       | 01-01T10:15 01-04T10:15
          Quartz     | 0 0 12 1/5 * ?            | 01-01T12:00 01-06T12:00
          Quartz     | 0 0 9 1W 5,8 ?            | 05-03T09:00 08-02T09:00
          Quartz     | 0 0 9 15W 5,8 ?           | 05-14T09:00 08-16T09:00
          Quartz     | 0 0 21-3/2 * * ?          | 01-01T01:00 01-01T03:00 01-01T21:00
          """)
  void aDialectKeepsItsMeaning(String dialect, String cron, String next) throws SQLException {
    assertNext("'%s'".formatted(cron), "01-01T00:00", next);
    assertThat(warningOf(cron)).as(dialect).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          EventBridge | 0 12 * * ? *         | 0 12 * * *         | 01-01T12:00 01-02T12:00
          EventBridge | 0/15 * * * ? *       | 0/15 * * * *       | 01-01T00:15
          EventBridge | 0 8 1 * ? *          | 0 8 1 * *          | 01-01T08:00 02-01T08:00
          EventBridge | 0 18 ? * 2-6 *       | 0 18 * * MON-FRI   | 01-01T18:00 01-04T18:00
          EventBridge | cron(15 10 ? * 6L *) | 15 10 * * FRIL     | 01-29T10:15
          EventBridge | cron(0 9 ? * 3#2 *)  | 0 9 * * TUE#2      | 01-12T09:00
          Quartz      | 0 0 12 1/1 * ? *     | 0 12 1/1 * *       | 01-01T12:00 01-02T12:00
          Quartz      | 0 0 12 ? * 1,7 *     | 0 12 * * SUN,SAT   | 01-02T12:00 01-03T12:00
          Quartz      | 0 0 12 ? * 2/2 *     | 0 12 * * MON-SAT/2 | 01-01T12:00 01-04T12:00
          Quartz      | 0 0 12 ? * L         | 0 12 * * SAT       | 01-02T12:00
          Quartz      | 0 0 12 ? * 6-1       | 0 12 * * FRI-SUN   | 01-01T12:00 01-02T12:00
          """)
  void anotherDialectIsRefusedWithItsEquivalent(
      String dialect, String cron, String ours, String next) {
    assertThatThrownBy(() -> warningOf(cron))
        .hasMessageContainingAll(dialect, "write '" + ours + "'");
    assertNext("'%s'".formatted(ours), "01-01T00:00", next);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          crontab     | 30 5 * * * /bin/backup          | without a command
          Kubernetes  | CRON_TZ=Europe/Berlin 0 9 * * * | write '0 9 * * *', and give Europe/Berlin as the zone
          Kubernetes  | TZ=UTC @daily                   | write '@daily', and give UTC as the zone
          Kubernetes  | @every 5m                       | use the interval '5m'
          EventBridge | rate(5 minutes)                 | use the interval '5 minutes'
          EventBridge | 0 9 * * ? 2027                  | write '0 9 * * *', and check the year in the handler
          Quartz      | 0 0 9 * * ? 2027-2030           | write '0 9 * * *', and check the year in the handler
          Quartz      | 0/30 * * * * ? *                | use the interval '30 seconds'
          Spring      | */10 * * * * *                  | use the interval '10 seconds'
          Spring      | 30 0 9 * * *                    | the first field is the second and must be 0
          Spring      | 0 0 9 31W * *                   | 1W to 27W, or LW
          """)
  void whatFiveFieldsCannotSayIsRefusedWithAFix(String dialect, String cron, String fix) {
    assertThatThrownBy(() -> warningOf(cron)).as(dialect).hasMessageContaining(fix);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          0 15 10 ? * 2-6 | at 10:15 on Tuesday, Wednesday, Thursday, Friday, Saturday | Quartz, write '15 10 * * MON-FRI'
          0 0 9 ? JAN 6#3 | at 09:00 on the third Saturday in month JAN                | Quartz, write '0 9 * JAN FRI#3'
          0 */5 9 ? * 6L  | at minute */5 of hour 9 on the last Saturday               | Quartz, write '*/5 9 * * FRIL'
          0 0 9 ? * MON/2 | at 09:00 on Sunday, Monday, Wednesday, Friday              | Quartz, write '0 9 * * MON-SAT/2'
          0 0 9 * * */2   | at 09:00 on Sunday, Monday, Wednesday, Friday              | list the weekdays
          0 9 * * 1/2     | at 09:00 on Sunday, Monday, Wednesday, Friday              | list the weekdays
          0 0 9 13 * FRI  | at 09:00 on Friday if it is day 13                         | either day field
          0 9 */2 * MON   | at 09:00 on Monday if it is day */2                        | either day field
          """)
  void anAmbiguousExpressionIsAnsweredInWords(String cron, String words, String other)
      throws SQLException {
    assertThat(warningOf(cron)).contains("fires " + words + ";", other);
  }

  private static @Nullable String warningOf(String cron) throws SQLException {
    try (Statement statement = session.createStatement()) {
      statement.execute(
          "select escapement.define_schedule('/s', 'n', 'work', p_cron => '%s')".formatted(cron));
      SQLWarning warning = statement.getWarnings();
      return warning == null ? null : warning.getMessage();
    }
  }

  @Test
  void sixFieldsMeanWhatTheyMeanInSpringOrAreRefused() {
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    Random random = new Random(seed);
    int compared = 0;
    for (int i = 0; i < Integer.getInteger("cron.expressions", 500); i++) {
      String cron = new RandomCron(random).next();
      Instant after = Instant.parse("2027-01-01T00:00:00Z").plusSeconds(random.nextInt(1 << 27));
      String what = "'%s' after %s, seed %d".formatted(cron, after, seed);
      List<String> times;
      try {
        times =
            sql.run(
                "select iso(p) from preview_schedule('%s', p_after => '%s') p"
                    .formatted(cron, after));
      } catch (IllegalStateException e) {
        assertThat(e.getCause()).as(what).hasFieldOrPropertyWithValue("SQLState", "22023");
        continue;
      }
      if (CronExpression.isValidExpression(cron)) {
        assertThat(times)
            .as(what)
            .isEqualTo(
                Stream.iterate(
                        after.atZone(ZoneOffset.UTC),
                        Objects::nonNull,
                        CronExpression.parse(cron)::next)
                    .skip(1)
                    .limit(5)
                    .map(time -> time.toInstant().toString())
                    .toList());
        compared++;
      }
    }
    assertThat(compared).as("seed %d", seed).isGreaterThan(300);
  }

  @Test
  void anIntervalCountsSecondsFromItsAnchor() {
    assertNext("p_every => '15 minutes'", "01-01T00:15", "01-01T00:30 01-01T00:45");
    // Chatham leaves daylight saving time on 3 April.
    String daily = "p_every => '1 day', p_anchor => '2027-04-02T07:00:00.9Z'";
    assertNext(daily, "01-01T00:00", "04-02T07:00 04-03T07:00 04-04T07:00");
    assertNext(daily, "12-01T07:00", "12-02T07:00");
    assertThat(sql.number("select count(*) from preview_schedule('@daily') p where p > now()"))
        .isEqualTo(5);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          '0 0 30 2 *'                 | cron "0 0 30 2 *": there is no such date
          '0 0 31 4,6 *'               | there is no such date
          '60 * * * *'                 | minute 60 is not from 0 to 59
          '0 24 * * *'                 | hour 24 is not from 0 to 23
          '0 0 0 * *'                  | day 0 is not from 1 to 31
          '0 0 1 MAI *'                | month MAI is not from 1 to 12, or from JAN to DEC
          '0 0 * * 8'                  | weekday 8 is not from 0 to 7
          '*/0 * * * *'                | minute step 0 is not from 1 to 60
          '*/90 * * * *'               | for longer steps use an interval
          '1,,2 * * * *'               | minute '' is not a value
          '99999999999 * * * *'        | minute '99999999999' is not a value
          '0 0 L-28 * *'               | day 'L-28' is not a value
          '0 0 * * FRI#6'              | weekday 'FRI#6' is not a value
          '0 0 * * 8L'                 | weekday 8 is not from 0 to 7
          '0 0 * * MO'                 | weekday MO is not from 0 to 7
          '0 0 * * MONTAG'             | weekday MONTAG is not from 0 to 7
          repeat('1,', 600)            | more than 1024 bytes
          ''                           | write five fields
          '@reboot'                    | cron "@reboot": write five fields
          '@daily', 'Europe/Berlyn'    | zone "Europe/Berlyn": PostgreSQL does not know it
          '@daily', 'CET'              | zone "CET": not of the form Area/City
          '@daily', 'right/Europe/Rome'| not of the form Area/City
          '@daily', 'UTC+2'            | zone "UTC+2": an offset is not allowed
          '@daily', 'Etc/GMT+2'        | an offset is not allowed
          '@daily', p_anchor => now()  | only an interval has an anchor
          '@daily', p_every => '1h'    | either a cron expression or an interval
          null                         | either a cron expression or an interval
          p_every => '1 month'         | interval 1 mon: months and years differ in length
          p_every => '1 year'          | months and years differ in length
          p_every => '500 ms'          | interval 00:00:00.5: must be from 1 second
          p_every => '-1 hour'         | must be from 1 second
          p_every => '1500 ms'         | must be whole seconds
          null, 'Asia/Tokyo', '1 day'  | an interval has no zone; leave out "Asia/Tokyo"
          null, null, '1h', 'infinity' | anchor infinity: must be from the year 1970 to 3000
          '@daily', p_after => '-infinity' | after -infinity: must be from the year 1970 to 3000
          '@daily', p_count => 1001    | count 1001: must be from 1 to 1000
          """)
  void badInputIsRefusedByName(String arguments, String message) {
    assertThatThrownBy(() -> sql.run("select preview_schedule(" + arguments + ")"))
        .hasMessageContaining(message)
        .cause()
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("22023"));
  }

  /** Samoa skipped a whole day; Lord Howe shifts by half an hour, Troll by two hours. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2024-01-01", "Europe/Berlin, 2024-07-01",
    "America/Santiago, 2024-01-01", "America/Santiago, 2024-07-01",
    "Australia/Lord_Howe, 2024-01-01", "Australia/Lord_Howe, 2024-07-01",
    "Antarctica/Troll, 2024-01-01", "Antarctica/Troll, 2024-07-01",
    "Pacific/Apia, 2011-12-01"
  })
  void searchesInBothDirectionsAgreeWithJavaAroundAChangeOfOffset(String name, String after) {
    ZoneId zone = ZoneId.of(name);
    Instant change =
        zone.getRules().nextTransition(Instant.parse(after + "T00:00:00Z")).getInstant();
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int round = 0; round < 12; round++) {
      Set<Integer> minutes = random.ints(3, 0, 12).mapToObj(n -> 5 * n).collect(Collectors.toSet());
      Set<Integer> hours =
          round % 3 == 0
              ? null
              : random.ints(2, 22, 29).mapToObj(n -> n % 24).collect(Collectors.toSet());
      String cron = "%s %s * * *".formatted(list(minutes), hours == null ? "*" : list(hours));
      NavigableSet<Instant> all = occurrences(minutes, hours, zone, change);
      Instant from = change.plusSeconds(300L * random.nextInt(-30, 30) - random.nextInt(2));
      assertThat(
              sql.run(
                  """
                  select iso(find_occurrence(recurrence_of('%s', '%s', null, null), '%s', step))
                  from unnest('{1,-1}'::int[]) step"""
                      .formatted(cron, name, from)))
          .as("%s from %s, seed %d", cron, from, seed)
          .containsExactly(String.valueOf(all.higher(from)), String.valueOf(all.floor(from)));
    }
  }

  /** Tries every fifth local minute of a week. No hours stand for a star. */
  private static NavigableSet<Instant> occurrences(
      Set<Integer> minutes, @Nullable Set<Integer> hours, ZoneId zone, Instant around) {
    LocalDateTime first = LocalDateTime.ofInstant(around.minus(Duration.ofDays(3)), zone);
    return Stream.iterate(first.truncatedTo(ChronoUnit.HOURS), local -> local.plusMinutes(5))
        .limit(7 * 24 * 12)
        .filter(local -> minutes.contains(local.getMinute()))
        .filter(local -> hours == null || hours.contains(local.getHour()))
        .flatMap(
            local ->
                hours == null
                    ? zone.getRules().getValidOffsets(local).stream().map(local::toInstant)
                    : Stream.of(local.atZone(zone).toInstant()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static String list(Set<Integer> values) {
    return values.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private static void assertNext(String arguments, String after, String next) {
    List<String> expected = Stream.of(next.split(" ", -1)).map(CronPostgresTest::utc).toList();
    assertThat(
            sql.run(
                "select iso(p) from preview_schedule(%s, p_after => '%s', p_count => %d) p"
                    .formatted(arguments, utc(after), expected.size())))
        .isEqualTo(expected);
  }

  private static String utc(String time) {
    return (time.charAt(2) == '-' ? "2027-" : "") + time + ":00Z";
  }
}
