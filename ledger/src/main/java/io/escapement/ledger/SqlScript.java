package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** A packaged SQL file. Version, description and checksum of a migration are those of Flyway. */
record SqlScript(String name, String text) {

  /** The repeatable migrations as {@code order.txt} lists them, with their folders. */
  static final List<String> LISTED =
      resource("migration/order.txt")
          .orElseThrow()
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();

  private static final List<String> LISTED_NAMES =
      LISTED.stream().map(SqlScript::withoutFolder).toList();

  static final Comparator<SqlScript> MIGRATION_ORDER =
      Comparator.comparingInt(SqlScript::version)
          .thenComparingInt(SqlScript::position)
          .thenComparing(SqlScript::description);

  /** Not allowed in a transaction, and not needed while all parts are stopped. */
  private static final Pattern CONCURRENTLY = Pattern.compile("(?i)(?<=\\bindex)\\s+concurrently");

  /** A start needs them several times. */
  private static volatile SoftReference<List<SqlScript>> packaged = new SoftReference<>(null);

  /** Starts with a line break instead of {@code ^}, which is slower to search for. */
  private static final Pattern FUNCTION =
      Pattern.compile("\ncreate or replace (function|procedure) (escapement\\.\\w+)");

  /**
   * The statements that take a migration's functions from {@code public}, unless it grants them.
   */
  static String revocations(String migration) {
    boolean grantsAny = migration.contains(" to public");
    return FUNCTION
        .matcher("\n" + migration)
        .results()
        .filter(found -> !(grantsAny && migration.contains(found.group(2) + " to public")))
        .map(found -> "revoke all on " + found.group(1) + " " + found.group(2) + " from public;\n")
        .collect(Collectors.joining());
  }

  /** In the order in which they are applied. */
  static List<SqlScript> migrations() {
    List<SqlScript> scripts = packaged.get();
    if (scripts == null) {
      scripts = in("migration").stream().sorted(MIGRATION_ORDER).toList();
      packaged = new SoftReference<>(scripts);
    }
    return scripts;
  }

  /** The text of a file whose path is relative to this class. */
  static Optional<String> resource(String path) {
    try (InputStream file = SqlScript.class.getResourceAsStream(path)) {
      return file == null ? Optional.empty() : Optional.of(new String(file.readAllBytes(), UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String withoutFolder(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** The files in and below a folder beside this class, in no particular order. */
  static List<SqlScript> in(String folderName) {
    try {
      URL folder = Objects.requireNonNull(SqlScript.class.getResource(folderName));
      if (folder.openConnection() instanceof JarURLConnection jar) {
        return read(jar);
      }
      return read(Path.of(folder.toURI()));
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The jar may be inside another, and so have no path. */
  private static List<SqlScript> read(JarURLConnection folder) throws IOException {
    // Others may close a cached jar at any time.
    folder.setUseCaches(false);
    JarFile jar = folder.getJarFile();
    String prefix = folder.getEntryName().replaceFirst("/?$", "/");
    List<SqlScript> scripts = new ArrayList<>();
    try {
      for (JarEntry entry : Collections.list(jar.entries())) {
        String path = entry.getName();
        if (path.startsWith(prefix) && path.endsWith(".sql")) {
          try (InputStream text = jar.getInputStream(entry)) {
            scripts.add(new SqlScript(withoutFolder(path), new String(text.readAllBytes(), UTF_8)));
          }
        }
      }
      return scripts;
    } finally {
      if (!folder.getUseCaches()) {
        jar.close();
      }
    }
  }

  private static List<SqlScript> read(Path folder) throws IOException {
    List<SqlScript> scripts = new ArrayList<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".sql")).toList()) {
        scripts.add(new SqlScript(String.valueOf(file.getFileName()), Files.readString(file)));
      }
    }
    return scripts;
  }

  static String textOf(String folderName, String name) {
    return in(folderName).stream()
        .filter(script -> script.name.equals(name))
        .findAny()
        .orElseThrow()
        .text;
  }

  /** The text of a script in the folder {@code setup}. */
  static String setup(String name) {
    return textOf("setup", name + ".sql");
  }

  /** Applies and records this migration without Flyway, inside the caller's transaction. */
  String inTransaction() {
    return String.join(
        "\n",
        "-- " + name,
        isVersioned(name) ? CONCURRENTLY.matcher(text).replaceAll("") : text,
        ImpliedStatements.of(text),
        historyRow());
  }

  String historyRow() {
    return """
        insert into escapement.flyway_schema_history (installed_rank, version, description, type,
          script, checksum, installed_by, execution_time, success)
        select coalesce(max(installed_rank), 0) + 1, %s, '%s', 'SQL', '%s', %s, session_user, 0, true
        from escapement.flyway_schema_history;
        """
        .formatted(
            isVersioned(name) ? "'" + version() + "'" : "null", description(), name, checksum());
  }

  static boolean isVersioned(String name) {
    return name.startsWith("V");
  }

  /** Repeatable migrations come after every version. */
  int version() {
    return isVersioned(name)
        ? Integer.parseInt(name.substring(1, name.indexOf("__")))
        : Integer.MAX_VALUE;
  }

  /**
   * The name from which Flyway takes the description. Flyway sorts repeatable migrations by it, so
   * it gains their position in {@code order.txt}. A file that is not listed comes last.
   */
  String flywayName() {
    if (isVersioned(name)) {
      return name;
    }
    return name.replaceFirst("__", String.format(Locale.ROOT, "__%03d_", position()));
  }

  private int position() {
    int index = LISTED_NAMES.indexOf(name);
    return (index < 0 ? LISTED_NAMES.size() : index) + 1;
  }

  String description() {
    String file = flywayName();
    return file.substring(file.indexOf("__") + 2, file.lastIndexOf('.')).replace('_', ' ');
  }

  /** The CRC-32 of the lines without line ends. */
  int checksum() {
    CRC32 crc = new CRC32();
    text.lines().forEach(line -> crc.update(line.getBytes(UTF_8)));
    return (int) crc.getValue();
  }
}
