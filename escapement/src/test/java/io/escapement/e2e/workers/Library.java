package io.escapement.e2e.workers;

import io.escapement.e2e.clients.Tool;
import io.escapement.ledger.GuidePage;
import io.escapement.ledger.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A worker library. Without its tools a test is skipped; with {@code CI=true} it fails. */
@SuppressWarnings("ClassInitializationDeadlock") // only the constants create the subclasses
public abstract class Library {
  public static final Library PYTHON = new PythonLibrary();
  public static final Library NODE = new NodeLibrary();

  static final GuidePage GUIDE = new GuidePage("guides/workers");
  private static final Path CHECKOUT = Path.of("..").toAbsolutePath();
  private static final Path RELEASES = Path.of("releases").toAbsolutePath();

  final String folder;
  private final String program;
  private final String conformance;
  private final String packageSuffix;
  private final Map<String, Path> releasedProjects = new HashMap<>();
  private @Nullable Path repository;
  private @Nullable Path project;

  Library(String name, String program, String conformance, String packageSuffix) {
    this.folder = "escapement/sdk/" + name;
    this.program = program;
    this.conformance = conformance;
    this.packageSuffix = packageSuffix;
  }

  abstract void requireTools() throws Exception;

  /** The public names and parameters of the package that is installed in a project. */
  abstract List<String> api(Path project) throws Exception;

  abstract void installPackage(Path sources, Path project) throws Exception;

  abstract String gitUrl(Path repository) throws Exception;

  abstract void install(String what, Path project) throws Exception;

  /** A directory in which programs can use the library. It is installed once, from a package. */
  public synchronized Path project() throws Exception {
    if (project == null) {
      requireTools();
      Path scratch = ScratchDirectory.create("library").deleteAtExit();
      Path copy = Files.createDirectory(scratch.resolve("repository"));
      for (String file :
          run(CHECKOUT, "git", "ls-files", "-co", "--exclude-standard", folder).split("\n", -1)) {
        if (Files.isRegularFile(CHECKOUT.resolve(file))) {
          Files.createDirectories(copy.resolve(file).getParent());
          Files.copy(CHECKOUT.resolve(file), copy.resolve(file));
        }
      }
      run(copy, "git", "init");
      run(copy, "git", "add", ".");
      run(copy, "git", "config", "user.name", "test");
      run(copy, "git", "config", "user.email", "test@example.com");
      run(copy, "git", "commit", "--no-gpg-sign", "-m.");
      Path installed = Files.createDirectory(scratch.resolve("project"));
      installPackage(copy.resolve(folder), installed);
      repository = copy;
      project = installed;
    }
    return project;
  }

  /** The same with the package that a release has recorded. */
  synchronized Path project(String release) throws Exception {
    if (!releasedProjects.containsKey(release)) {
      requireTools();
      Path installed = ScratchDirectory.create("library").deleteAtExit();
      install(packages(RELEASES.resolve(release)).getFirst().toString(), installed);
      releasedProjects.put(release, installed);
    }
    return releasedProjects.get(release);
  }

  /** The names of the releases that have this library. */
  List<String> releases() throws IOException {
    return packages(RELEASES).stream()
        .map(file -> file.getParent().getFileName().toString())
        .toList();
  }

  private List<Path> packages(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory, 2)) {
      return files.filter(file -> file.toString().endsWith(packageSuffix)).toList();
    }
  }

  /** A copy of the library's folder, in which it was built. */
  synchronized Path sources() throws Exception {
    project();
    return repository.resolve(folder);
  }

  /** From a repository with the library's files as they are now, committed or not. */
  synchronized void installFromGit(Path other) throws Exception {
    project();
    install(gitUrl(repository), other);
  }

  /** Copies the library's conformance program into a project, and returns its path there. */
  synchronized Path conformanceProgram(Path into) throws IOException {
    Path source = CHECKOUT.resolve(folder).resolve(conformance);
    Path copy = into.resolve(source.getFileName());
    return Files.exists(copy) ? copy : Files.copy(source, copy);
  }

  /** The same for a release's program and project. */
  Path conformanceProgram(String release) throws Exception {
    Path name = Path.of(conformance).getFileName();
    return Files.copy(RELEASES.resolve(release).resolve(name), project(release).resolve(name));
  }

  /** Starts a program of a project, in another directory. */
  public Tool start(Path script, Path directory, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(program, script.toString()));
    command.addAll(List.of(arguments));
    return Tool.start(new ProcessBuilder(command).directory(directory.toFile()), "", directory);
  }

  static String run(Path directory, String... command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().put("npm_config_prefer_offline", "true");
    builder.environment().put("npm_config_audit", "false");
    return Tool.start(builder, "", ScratchDirectory.create("output").deleteAtExit()).finish();
  }

  void runDocumented(String command, Path sources, Path project) throws Exception {
    run(project, "sh", "-c", command.replace("CHECKOUT/" + folder, sources.toString()));
  }
}
