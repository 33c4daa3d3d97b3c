package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.clients.KcatClient;
import io.escapement.ledger.GuidePage;
import io.escapement.ledger.GuidePage.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs the commands of the start pages and guides on the servers of {@code up}. */
record GuideCommands(Distribution escapement, KcatClient kcat, Path scratch) {

  /** The beginnings of the commands that need something else, and where they run. */
  private static final List<String> RUN_ELSEWHERE =
      List.of(
          "./mvnw -DskipTests install", // .ci/run
          "escapement up", // UpEndToEndTest
          "escapement setup store ", // ExistingApplicationCrashTest
          "pip install ", // workers.Library
          "(cd CHECKOUT/escapement/sdk/node ",
          "npm install ",
          "pg_dump", // production.FailoverPair
          "psql -f roles.sql ",
          "pg_restore ");

  void run(GuidePage page) throws Exception {
    for (Command command : page.commands()) {
      if (RUN_ELSEWHERE.stream().noneMatch(command.text()::startsWith)) {
        String printed = run(command);
        if (!command.output().isEmpty()) {
          assertThat(withoutWhatVaries(printed))
              .as("%s: %s", page.name(), command.text())
              .isEqualTo(withoutWhatVaries(command.output()));
        }
      }
    }
  }

  private String run(Command command) throws Exception {
    String text = command.text();
    if (text.startsWith("export PATH=")) {
      return kcat.runDocumented("cd .. && " + text + " && escapement --version");
    }
    if (text.contains("kcat ")) {
      return kcat.runDocumented(text);
    }
    assertThat(text).as("no test runs this command").startsWith("escapement ");
    String[] arguments = arguments(command);
    if (arguments[0].equals("server")) {
      try (PartProcess server = PartProcess.start(escapement, "metrics and health", arguments)) {
        assertThat(server.stop().exit()).isZero();
        return server.said();
      }
    }
    Result result = escapement.call(arguments);
    // The sample traffic has problems on purpose.
    assertThat(result.exit())
        .as("%s: %s", text, result)
        .isIn(arguments[0].equals("status") ? List.of(0, 3, 4) : List.of(0));
    return result.out();
  }

  /** The settings come from the environment, and the owner of this ledger is the superuser. */
  private String[] arguments(Command command) throws Exception {
    String settings = Files.writeString(scratch.resolve("empty.properties"), "").toString();
    return command.words().stream()
        .skip(1)
        .map(word -> word.endsWith(".properties") ? settings : word)
        .map(word -> word.equals("owner") ? "postgres" : word)
        .toArray(String[]::new);
  }

  /** Times, the numbers of tasks, and the widths of columns. */
  private static String withoutWhatVaries(String output) {
    return output
        .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z", "TIME")
        .replaceAll("(?m)(^|task )\\d+(  |,)", "$1N$2")
        .replaceAll(" +", " ")
        .replace(" \n", "\n");
  }
}
