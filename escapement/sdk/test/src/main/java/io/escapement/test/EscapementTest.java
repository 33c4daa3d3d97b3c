package io.escapement.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.core.annotation.AliasFor;

/**
 * A {@link SpringBootTest} on a real PostgreSQL, a real Kafka and Escapement.
 *
 * <p>They replace the application's database and brokers, except brokers that the test itself
 * names. With {@code escapement.kafka.enabled=false}, no broker starts.
 *
 * <p>Each test begins with a ledger without tasks. Inject {@link TestEscapement} to let time pass;
 * the application's {@link java.time.Clock} bean moves with it. All tests of a JVM share the
 * servers, so they run one after the other. See {@code docs/guides/testing.md}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@Isolated
@SpringBootTest
public @interface EscapementTest {

  /**
   * Scripts on the class path, such as {@code "/channels.sql"}. The database's superuser executes
   * each once per JVM, before the application starts.
   */
  String[] sql() default {};

  /** HTTP channels whose calls go to {@link TestEscapement#provider} instead of their own URL. */
  String[] stubChannels() default {};

  /**
   * Whether {@link TestEscapement#advance} and the end of each test fail if a task is quarantined.
   * Those that {@link TestEscapement#failedTasks} has returned are expected.
   */
  boolean failOnQuarantine() default false;

  /** The same as {@link SpringBootTest#properties}. */
  @AliasFor(annotation = SpringBootTest.class)
  String[] properties() default {};

  /** The same as {@link SpringBootTest#classes}. */
  @AliasFor(annotation = SpringBootTest.class)
  Class<?>[] classes() default {};

  /** The same as {@link SpringBootTest#webEnvironment}. */
  @AliasFor(annotation = SpringBootTest.class)
  WebEnvironment webEnvironment() default WebEnvironment.MOCK;
}
