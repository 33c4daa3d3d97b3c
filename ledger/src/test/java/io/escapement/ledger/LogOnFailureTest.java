package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.escapement.embedded.JavaProcess;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LogOnFailureTest {

  private static final Logger LOG = LoggerFactory.getLogger(LogOnFailureTest.class);

  @Tag("long")
  @Test
  void onlyWhatFailsPrintsItsLog() {
    try (JavaProcess tests = JavaProcess.of(LogOnFailureTest.class).start()) {
      assertThat(tests.awaitExit()).as(tests.output()).isZero();
      assertThat(tests.output())
          .containsSubsequence("Log during Methods, second():", "line of the failing test")
          .containsSubsequence("Log during Setup", "line of the failing setup")
          .contains("line of the failing constructor", "line of the failing dynamic test")
          .contains("LogOnFailureTest$Methods.second(")
          .contains("skipped skipped(): a program is missing")
          .doesNotContain("line of the passing test", "at org.junit.", "Methods.skipped(");
    }
  }

  /** Runs the classes below. Surefire leaves nested classes out. */
  public static void main(String[] arguments) {
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(
                    selectClass(Methods.class),
                    selectClass(Setup.class),
                    selectClass(Construction.class))
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                .build());
  }

  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Methods {
    @Test
    void first() {
      LOG.error("line of the passing test");
    }

    @Test
    void second() {
      LOG.info("line of the failing test");
      throw new AssertionError("on purpose");
    }

    @Test
    void skipped() {
      Assumptions.abort("a program is missing");
    }

    @TestFactory
    DynamicTest third() {
      return DynamicTest.dynamicTest(
          "dynamic",
          () -> {
            LOG.info("line of the failing dynamic test");
            throw new AssertionError("on purpose");
          });
    }
  }

  static class Construction {
    Construction() {
      LOG.info("line of the failing constructor");
      throw new AssertionError("on purpose");
    }

    @Test
    void neverRuns() {
      throw new AssertionError("after a failed constructor");
    }
  }

  static class Setup {
    @BeforeAll
    static void fail() {
      LOG.info("line of the failing setup");
      throw new AssertionError("on purpose");
    }

    @Test
    void neverRuns() {
      throw new AssertionError("after a failed setup");
    }
  }
}
