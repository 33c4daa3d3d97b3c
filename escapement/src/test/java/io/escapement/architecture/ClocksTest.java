package io.escapement.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Loops take their clock as a parameter. Wiring may pass {@code System::nanoTime} to them. */
class ClocksTest {

  /** These bound a blocking call, which takes real time with any clock. */
  private static final String BLOCKING = ".*\\.(OutboxStream\\.|Dispatcher\\.awaitDrained).*";

  @Test
  void ingestDispatcherAndRelayDoNotCallNanoTime() {
    JavaClasses loops =
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(
                "io.escapement.ingest", "io.escapement.dispatcher", "io.escapement.relay");
    assertThat(loops)
        .extracting(JavaClass::getSimpleName)
        .contains("IngestLoop", "TaskFinder", "SlotMonitor");
    assertThat(
            loops.stream()
                .flatMap(type -> type.getMethodCallsFromSelf().stream())
                .filter(
                    call -> call.getTarget().getFullName().equals("java.lang.System.nanoTime()"))
                .map(call -> call.getOrigin().getFullName()))
        .as("callers of System.nanoTime(); take a LongSupplier instead")
        .isNotEmpty()
        .allMatch(caller -> caller.matches(BLOCKING));
  }
}
