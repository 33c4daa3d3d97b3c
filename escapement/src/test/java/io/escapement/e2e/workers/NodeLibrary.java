package io.escapement.e2e.workers;

import io.escapement.e2e.clients.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

final class NodeLibrary extends Library {

  NodeLibrary() {
    super("node", "node", "test/conformance.js", ".tgz");
  }

  @Override
  void requireTools() {
    Tool.require("npm", "npm");
  }

  @Override
  void installPackage(Path sources, Path project) throws Exception {
    Files.writeString(project.resolve("package.json"), "{\"type\": \"module\"}");
    runDocumented(GUIDE.command("(cd ").text(), sources, project);
    runDocumented(GUIDE.command("npm install").text(), sources, project);
  }

  @Override
  String gitUrl(Path repository) throws Exception {
    // npm installs only from the root of a commit.
    String commit = run(repository, "git", "commit-tree", "-m.", "HEAD:" + folder).strip();
    run(repository, "git", "branch", "-f", "node", commit);
    return "git+file://" + repository + "#node";
  }

  @Override
  void install(String what, Path project) throws Exception {
    Files.writeString(project.resolve("package.json"), "{\"type\": \"module\"}");
    run(project, "npm", "install", what);
  }

  @Override
  List<String> api(Path project) throws Exception {
    return run(sources(), "node", "test/api.js", project.toString()).lines().toList();
  }
}
