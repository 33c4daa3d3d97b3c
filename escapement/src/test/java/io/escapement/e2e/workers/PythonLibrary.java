package io.escapement.e2e.workers;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escapement.e2e.clients.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

final class PythonLibrary extends Library {
  private static final String OFFLINE = "--no-index --no-deps --no-build-isolation --target .";

  PythonLibrary() {
    super("python", "python3", "tests/conformance.py", ".whl");
  }

  @Override
  void requireTools() throws Exception {
    Tool.require("python3", "python3");
    String modules = "import build, django, fastapi, flit_core, pip, psycopg, pytest, sqlalchemy";
    assumeTrue(
        Boolean.parseBoolean(System.getenv("CI"))
            || new ProcessBuilder("python3", "-c", modules).start().waitFor() == 0,
        "python3 can't " + modules + "; see CONTRIBUTING.md");
  }

  @Override
  void installPackage(Path sources, Path project) throws Exception {
    run(sources, "python3", "-m", "build", "--no-isolation", "--outdir", project.toString());
    // psycopg is installed already.
    String command = GUIDE.command("pip install").text().replace("\"psycopg[binary]\"", "");
    runDocumented("python3 -m " + command + " " + OFFLINE, sources, project);
  }

  @Override
  String gitUrl(Path repository) {
    return "git+file://" + repository + "#subdirectory=" + folder;
  }

  @Override
  void install(String what, Path project) throws Exception {
    run(project, "sh", "-c", "python3 -m pip install '" + what + "' " + OFFLINE);
  }

  @Override
  List<String> api(Path project) throws Exception {
    Files.copy(sources().resolve("tests/api.py"), project.resolve("api.py"));
    return run(project, "python3", "api.py").lines().toList();
  }
}
