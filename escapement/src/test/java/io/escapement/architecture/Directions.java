package io.escapement.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import io.escapement.api.TransactionalHandler;
import io.escapement.embedded.JavaProcess;
import java.time.Clock;
import java.time.Instant;
import java.util.List;

/** Who may see what: the rules of the house, each with its reason. */
final class Directions {

  private static final String WHEEL = "io.escapement.wheel..";
  private static final String LEDGER = "io.escapement.ledger..";
  private static final String INGEST = "io.escapement.ingest..";
  private static final String DISPATCHER = "io.escapement.dispatcher..";
  private static final String RELAY = "io.escapement.relay..";
  private static final String API = "io.escapement.api..";
  private static final String CLIENT = "io.escapement.client..";
  private static final String CONSOLE = "io.escapement.console..";
  private static final String VIEWS = "io.escapement.views..";
  private static final String EMBEDDED = "io.escapement.embedded..";
  private static final String STUB = "io.escapement.embedded.stub..";
  private static final String[] DISTRIBUTION = {
    "io.escapement.assembly..",
    "io.escapement.bench..",
    "io.escapement.cli..",
    "io.escapement.compat..",
    "io.escapement.config..",
    "io.escapement.demo..",
    "io.escapement.doctor..",
    "io.escapement.kafka..",
    "io.escapement.runtime..",
    "io.escapement.startup..",
    "io.escapement.submit..",
    "io.escapement.tasks.."
  };

  /**
   * Who may use JDBC: the ledger, who writes tables of his own with the connection he is handed.
   */
  private static final DescribedPredicate<JavaClass> MAY_USE_JDBC =
      resideInAnyPackage(LEDGER, EMBEDDED, "io.escapement.bench.sql", "io.escapement.tasks")
          .or(assignableTo(TransactionalHandler.class))
          .or(assignableTo("io.escapement.dispatcher.TransactionalHandler"))
          // Debezium gets its connections from the ledger through these.
          .or(assignableTo("io.escapement.relay.StreamConnections"))
          .or(assignableTo("io.escapement.relay.StreamConnections$Opener"))
          // These two only pass the handler's connection on.
          .or(assignableTo("io.escapement.api.PreparingHandler$Prepared"))
          .or(assignableTo("io.escapement.dispatcher.execution.TaskTransaction"))
          .as("the ledger, the embedded server, the benchmarks' SQL or a transactional handler");

  private Directions() {}

  static final ArchRule WHEEL_SEES_NOTHING =
      noClasses()
          .that()
          .resideInAPackage(WHEEL)
          .should()
          .dependOnClassesThat()
          .resideOutsideOfPackages(WHEEL, "java..", "org.jspecify..")
          .because("the timing wheel is a library of its own");

  static final ArchRule LEDGER_SEES_NO_OTHER_PART_AND_NO_KAFKA =
      noClasses()
          .that()
          .resideInAPackage(LEDGER)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              WHEEL,
              INGEST,
              DISPATCHER,
              RELAY,
              API,
              "org.apache.kafka..",
              "io.debezium..",
              "java.net.http..")
          .because("the database's truth is told without Kafka and without HTTP");

  static final ArchRule INGEST_SEES_NO_DISPATCHER =
      noClasses()
          .that()
          .resideInAnyPackage(INGEST, VIEWS)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(DISPATCHER, RELAY, API, WHEEL)
          .because("they meet in the ledger and nowhere else");

  static final ArchRule DISPATCHER_SEES_NO_OTHER_PART =
      noClasses()
          .that()
          .resideInAPackage(DISPATCHER)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(INGEST, RELAY)
          .because("they meet in the ledger and nowhere else");

  static final ArchRule RELAY_SEES_NO_OTHER_PART =
      noClasses()
          .that()
          .resideInAPackage(RELAY)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(INGEST, DISPATCHER, API, WHEEL)
          .because("they meet in the ledger and nowhere else");

  static final ArchRule API_SEES_NOTHING_OF_OURS =
      noClasses()
          .that()
          .resideInAPackage(API)
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.escapement..")
                  .and(DescribedPredicate.not(resideInAPackage(API))))
          .because("handlers and channels of users are compiled against it alone");

  static final ArchRule CLIENT_SEES_NOTHING_OF_OURS =
      noClasses()
          .that()
          .resideInAnyPackage(CLIENT, "io.escapement.errors..", "io.escapement.event..")
          .should()
          .dependOnClassesThat()
          .resideOutsideOfPackages(
              CLIENT,
              "java..",
              "org.apache.kafka..",
              "org.jspecify..",
              // The client's jar has copies of these three in the fourth.
              "io.escapement.errors..",
              "io.escapement.event..",
              "com.fasterxml.jackson.core..",
              "io.escapement.shaded..")
          .because("users' programs get its jar and kafka-clients, and nothing else");

  static final ArchRule CONSOLE_SEES_THE_LEDGER_ONLY =
      noClasses()
          .that()
          .resideInAPackage(CONSOLE)
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.escapement..")
                  .and(not(resideInAPackage(CONSOLE)))
                  .and(not(resideInAnyPackage(LEDGER, "io.escapement.text"))))
          .because("what people see is what the ledger says");

  static final ArchRule DEBEZIUM_STAYS_IN_THE_RELAY =
      noClasses()
          .that()
          .resideOutsideOfPackage(RELAY)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.debezium..", "org.apache.kafka.connect..")
          .because("how the log is read may change without anybody else noticing");

  static final ArchRule FLYWAY_STAYS_IN_THE_MIGRATOR =
      noClasses()
          .that()
          .haveNameNotMatching(
              "io\\.escapement\\.ledger\\.(Migrator|ImpliedStatements|CustomGrants|FlywayScripts.*)")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.flywaydb..")
          .because("applications run a dispatcher without Flyway");

  static final ArchRule JDBC_STAYS_IN_THE_LEDGER =
      noClasses()
          .that(DescribedPredicate.not(MAY_USE_JDBC))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..", "com.zaxxer..")
          .because("the protocol is the only door");

  static final ArchRule NO_PART_SEES_THE_DISTRIBUTION =
      noClasses()
          .that()
          .resideInAnyPackage(WHEEL, LEDGER, INGEST, DISPATCHER, RELAY, API, EMBEDDED)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(DISTRIBUTION)
          .because("dependencies point one way");

  static final ArchRule PARTS_DO_NOT_SEE_THE_EMBEDDED_SERVERS =
      noClasses()
          .that()
          .resideInAnyPackage(WHEEL, LEDGER, INGEST, DISPATCHER, RELAY, API)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(EMBEDDED)
          .because("they run against any PostgreSQL and any Kafka");

  static final ArchRule EMBEDDED_SEES_NO_PART =
      noClasses()
          .that()
          .resideInAPackage(EMBEDDED)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(WHEEL, LEDGER, INGEST, DISPATCHER, RELAY, API)
          .because("the tests of all parts are built on it");

  static final ArchRule STUB_NEEDS_NO_SERVERS =
      noClasses()
          .that()
          .resideInAPackage(STUB)
          .should()
          .dependOnClassesThat(
              resideOutsideOfPackages(
                      STUB,
                      "java..",
                      "javax.crypto..",
                      "com.sun.net.httpserver..",
                      "com.fasterxml.jackson..",
                      "org.jspecify..")
                  .and(not(belongTo(equivalentTo(JavaProcess.class)))))
          .because("a provider knows nothing of us, and its process starts at once");

  static final ArchRule DISPATCH_KNOWS_NO_WALL_CLOCK =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.escapement.dispatcher",
              "io.escapement.dispatcher.discovery",
              "io.escapement.dispatcher.execution",
              "io.escapement.dispatcher.limits")
          .and()
          // Hands its library a Clock that is the monotonic one.
          .haveNameNotMatching("io\\.escapement\\.dispatcher\\.limits\\.Breakers(\\$.*)?")
          .should()
          .callMethod(Instant.class, "now")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .dependOnClassesThat()
          .areAssignableTo(Clock.class)
          .because("what is due is for the database's clock to say, however wrong the host's is");

  static final ArchRule NO_CYCLES_BETWEEN_PACKAGES =
      slices()
          .matching("io.escapement.(**)")
          .should()
          .beFreeOfCycles()
          .because("a package can be understood after those that it uses");

  /** All that a single class can break. */
  static List<ArchRule> all() {
    return List.of(
        WHEEL_SEES_NOTHING,
        LEDGER_SEES_NO_OTHER_PART_AND_NO_KAFKA,
        INGEST_SEES_NO_DISPATCHER,
        DISPATCHER_SEES_NO_OTHER_PART,
        RELAY_SEES_NO_OTHER_PART,
        API_SEES_NOTHING_OF_OURS,
        CLIENT_SEES_NOTHING_OF_OURS,
        CONSOLE_SEES_THE_LEDGER_ONLY,
        DEBEZIUM_STAYS_IN_THE_RELAY,
        FLYWAY_STAYS_IN_THE_MIGRATOR,
        JDBC_STAYS_IN_THE_LEDGER,
        NO_PART_SEES_THE_DISTRIBUTION,
        PARTS_DO_NOT_SEE_THE_EMBEDDED_SERVERS,
        EMBEDDED_SEES_NO_PART,
        STUB_NEEDS_NO_SERVERS,
        DISPATCH_KNOWS_NO_WALL_CLOCK);
  }
}
