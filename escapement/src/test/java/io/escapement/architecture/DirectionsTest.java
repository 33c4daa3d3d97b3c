package io.escapement.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

class DirectionsTest {

  private static final JavaClasses OURS =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("/io/escapement/shaded/"))
          .importPackages("io.escapement");

  @TempDir private Path scratch;

  @TestFactory
  Stream<DynamicTest> everyRuleHolds() {
    return Directions.all().stream()
        .map(rule -> DynamicTest.dynamicTest(rule.getDescription(), () -> rule.check(OURS)));
  }

  /** Rules about no classes hold for ever. */
  @Test
  void everyModuleIsLookedAt() {
    for (String name :
        List.of(
            "io.escapement.wheel.TimerWheel",
            "io.escapement.ledger.Ledger",
            "io.escapement.ingest.IngestAssembly",
            "io.escapement.api.TaskHandler",
            "io.escapement.dispatcher.Dispatcher",
            "io.escapement.relay.Relay",
            "io.escapement.embedded.EmbeddedStack",
            "io.escapement.embedded.stub.StubProvider",
            "io.escapement.console.Console",
            "io.escapement.compat.LegacyExtensions",
            "io.escapement.cli.Main")) {
      assertThat(OURS.contain(name)).as(name).isTrue();
    }
  }

  /** The canary: each rule finds the class that breaks it. */
  @Tag("long")
  @TestFactory
  Stream<DynamicTest> everyRuleCanFire() {
    return Offenders.all().entrySet().stream()
        .map(
            offence ->
                DynamicTest.dynamicTest(
                    offence.getKey().getDescription(),
                    () -> assertFires(offence.getKey(), offence.getValue())));
  }

  @Test
  void packagesHaveNoCycles() throws Exception {
    Directions.NO_CYCLES_BETWEEN_PACKAGES.check(OURS);
    Path other = Files.createDirectories(scratch.resolve("io/escapement/other"));
    Files.writeString(
        other.resolve("Other.java"),
        "package io.escapement.other; public class Other { io.escapement.one.Offender seen; }");
    assertFires(
        Directions.NO_CYCLES_BETWEEN_PACKAGES,
        "package io.escapement.one; public class Offender { io.escapement.other.Other seen; }");
  }

  /** A name in a stack trace or a search has one meaning. */
  @Test
  void noTwoTypesHaveOneSimpleName() {
    Map<String, List<String>> types =
        OURS.stream()
            .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
            // A type that has moved stays under its old name.
            .filter(type -> !type.isAnnotatedWith(Deprecated.class))
            .collect(
                Collectors.groupingBy(
                    JavaClass::getSimpleName,
                    Collectors.mapping(JavaClass::getName, Collectors.toList())));
    assertThat(types.values()).allSatisfy(names -> assertThat(names).hasSize(1));
  }

  private void assertFires(ArchRule rule, String source) throws Exception {
    JavaClasses broken = Offenders.compile(source, scratch);
    assertThatThrownBy(() -> rule.check(broken))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Offender");
  }
}
