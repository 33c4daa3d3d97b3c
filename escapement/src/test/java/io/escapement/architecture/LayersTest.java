package io.escapement.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.architecture.Modules.Dependency;
import io.escapement.architecture.Modules.MavenModule;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The folders show the architecture: dependencies between modules point down. */
class LayersTest {

  /** The top-level folders. Two folders of one layer do not know each other. */
  private static final Map<String, Integer> LAYERS =
      Map.of(
          "timer-wheel",
          0,
          "ledger",
          1,
          "ingest",
          2,
          "dispatcher",
          2,
          "escapement",
          3,
          "examples",
          4);

  @Test
  void noModuleDependsOnAFolderAboveIt() throws Exception {
    List<MavenModule> modules = Modules.all();

    assertThat(modules)
        .filteredOn(module -> module.artifact().equals("dispatcher"))
        .flatExtracting(MavenModule::dependencies)
        .contains(new Dependency("escapement-api", ""), new Dependency("embedded", "test"));
    assertThat(upward(modules)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "timer-wheel, ledger, compile",
    "dispatcher, escapement-client, compile",
    "ingest, escapement-api, compile",
    "dispatcher/relay, ingest, test",
    "dispatcher/api, dispatcher, compile",
    "ledger, embedded, compile",
    "escapement/sdk/dev, escapement, compile",
    "escapement/sdk/test, escapement, provided"
  })
  void anUpwardDependencyIsFound(Path folder, String artifact, String scope) throws Exception {
    List<MavenModule> modules = new ArrayList<>(Modules.all());
    modules.add(new MavenModule(folder, "offender", List.of(new Dependency(artifact, scope))));

    assertThat(upward(modules)).containsExactly("offender -> " + artifact);
  }

  private static List<String> upward(List<MavenModule> modules) {
    Map<String, Path> folders =
        modules.stream().collect(Collectors.toMap(MavenModule::artifact, MavenModule::folder));
    List<String> found = new ArrayList<>();
    for (MavenModule module : modules) {
      for (Dependency dependency : module.dependencies()) {
        Path target =
            Objects.requireNonNull(folders.get(dependency.artifact()), dependency.artifact());
        if (!pointsDown(module.folder(), target) && !isException(module, dependency)) {
          found.add(module.artifact() + " -> " + dependency.artifact());
        }
      }
    }
    return found;
  }

  private static boolean pointsDown(Path from, Path to) {
    return from.getName(0).equals(to.getName(0)) ? !from.startsWith(to) : layer(to) < layer(from);
  }

  private static int layer(Path folder) {
    return Objects.requireNonNull(LAYERS.get(folder.getName(0).toString()), folder.toString());
  }

  private static boolean isException(MavenModule module, Dependency dependency) {
    // The tests of every layer need real servers.
    if (dependency.equals(new Dependency("embedded", "test"))) {
      return true;
    }
    // The starter's acceptance tests are modules only because each needs its own Spring Boot.
    if (module.folder().startsWith("escapement/sdk/spring-boot-starter/acceptance")) {
      return dependency.artifact().equals("escapement-spring-boot-starter");
    }
    // escapement-dev packs the distribution's jars as resources and uses none of its classes. To
    // collect them itself, it would need a second list of what the distribution contains.
    return module.folder().equals(Path.of("escapement/sdk/dev"))
        && dependency.equals(new Dependency("escapement", "provided"));
  }
}
