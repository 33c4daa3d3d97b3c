package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds PostgreSQL and PgBouncer. Maven runs this source file before the build, so it may use
 * nothing but the JDK.
 */
public final class ServerPrograms {

  /** Servers refuse to run as root, so root starts them as the user nobody. */
  static final boolean ROOT = System.getProperty("user.name").equals("root");

  private static final int OLDEST = 17;
  private static final String CONDA_VERSION = "18";
  private static final List<String> TOOLS =
      List.of("postgres", "initdb", "psql", "pg_basebackup", "pg_dump", "pg_dumpall", "pg_restore");

  private ServerPrograms() {}

  /** Prints one line and exits with 1 if something is missing. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    try {
      require();
    } catch (IllegalStateException e) {
      System.out.println(e.getMessage());
      System.exit(1);
    }
  }

  /** Throws an {@link IllegalStateException} that says what is missing. */
  static void require() throws IOException, InterruptedException {
    if (program("pgbouncer").isEmpty()) {
      throw missing("PgBouncer: install the package pgbouncer");
    }
    if (ROOT && program("setpriv").isEmpty()) {
      throw missing("setpriv if root runs it: install the package util-linux");
    }
    postgresql();
  }

  /** The directory of PostgreSQL's programs. Installs them if there are none and micromamba is. */
  static Path postgresql() throws IOException, InterruptedException {
    String given = System.getProperty("postgresql.bin", "");
    if (!given.isEmpty()) {
      if (!isUsable(Path.of(given))) {
        throw missing(
            "PostgreSQL %d or newer with its tools, and -Dpostgresql.bin=%s does not have it"
                .formatted(OLDEST, given));
      }
      return Path.of(given).toAbsolutePath();
    }
    Path cache =
        (ROOT ? Path.of("/var/cache") : Path.of(System.getProperty("user.home"), ".cache"))
            .resolve("escapement/postgresql-" + CONDA_VERSION);
    List<Path> candidates = new ArrayList<>(path());
    candidates.addAll(debianDirectories());
    candidates.add(cache.resolve("bin"));
    for (Path candidate : candidates) {
      if (isUsable(candidate)) {
        return candidate.toAbsolutePath();
      }
    }
    Optional<Path> micromamba = program("micromamba");
    if (micromamba.isPresent()) {
      install(micromamba.get(), cache);
    }
    if (!isUsable(cache.resolve("bin"))) {
      throw missing(
          ("PostgreSQL %d or newer with its tools: install the package postgresql-%1$d, or"
                  + " conda-forge's postgresql and set -Dpostgresql.bin=DIRECTORY")
              .formatted(OLDEST));
    }
    return cache.resolve("bin");
  }

  private static void install(Path micromamba, Path prefix)
      throws IOException, InterruptedException {
    System.err.println("installing PostgreSQL from conda-forge into " + prefix);
    List<String> command = new ArrayList<>(List.of(micromamba.toString(), "create", "-y", "-q"));
    command.addAll(List.of("-p", prefix.toString(), "--override-channels", "-c", "conda-forge"));
    command.add("postgresql=" + CONDA_VERSION);
    System.err.print(output(command));
  }

  private static boolean isUsable(Path directory) throws IOException, InterruptedException {
    if (!TOOLS.stream().map(directory::resolve).allMatch(Files::isExecutable)) {
      return false;
    }
    Matcher version =
        Pattern.compile("\\(PostgreSQL\\) (\\d+)")
            .matcher(output(List.of(directory.resolve("postgres").toString(), "--version")));
    return version.find() && Integer.parseInt(version.group(1)) >= OLDEST;
  }

  private static String output(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return output;
  }

  /** The newest first. */
  private static List<Path> debianDirectories() throws IOException {
    Path versions = Path.of("/usr/lib/postgresql");
    if (!Files.isDirectory(versions)) {
      return List.of();
    }
    try (Stream<Path> homes = Files.list(versions)) {
      return homes.sorted(Comparator.reverseOrder()).map(home -> home.resolve("bin")).toList();
    }
  }

  private static Optional<Path> program(String name) {
    return Stream.concat(path().stream(), Stream.of(Path.of("/usr/sbin")))
        .map(directory -> directory.resolve(name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private static List<Path> path() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(Path::of)
        .toList();
  }

  private static IllegalStateException missing(String what) {
    return new IllegalStateException("the tests of failovers need " + what);
  }
}
