package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.flywaydb.core.Flyway;

/**
 * Starts PostgreSQL on a copy of a data directory that has a new ledger, because initdb and the
 * migrations take seconds. The test JVMs of a checkout share the original, until the code that made
 * it changes. All copies have the same system identifier and ledger id.
 */
public final class MigratedServer {
  /** Use it, or make copies with {@link TestLedger#createOn}. */
  public static final String DATABASE = "ledger";

  private MigratedServer() {}

  public static EmbeddedDatabase start() {
    return start(Map.of());
  }

  /** Its files stay until this JVM ends. */
  public static EmbeddedDatabase start(Map<String, String> settings) {
    ScratchDirectory directory = ScratchDirectory.create("postgres");
    return directory.deleteAtExitAfter(start(directory.path().resolve("data"), 0, settings));
  }

  /** If the directory exists, this is a restart. */
  public static EmbeddedDatabase start(Path directory, int port, Map<String, String> settings) {
    if (Files.notExists(directory)) {
      copyOriginal(directory);
    }
    Map<String, String> all = new HashMap<>(settings);
    // A killed server loses nothing that it has written, even without fsync.
    all.putIfAbsent("fsync", "off");
    all.putIfAbsent("full_page_writes", ScratchDirectory.IN_MEMORY ? "off" : "on");
    all.putIfAbsent("max_connections", "300");
    // An unusual time zone reveals code that depends on it.
    all.putIfAbsent("timezone", "America/St_Johns");
    return EmbeddedDatabase.start(directory, port, all);
  }

  /** Sends the postmaster SIGKILL. Its children end with it, and the next start recovers. */
  public static void kill(EmbeddedDatabase server, Path directory) throws IOException {
    long pid = Long.parseLong(Files.readAllLines(directory.resolve("postmaster.pid")).getFirst());
    ProcessHandle postmaster = ProcessHandle.of(pid).orElseThrow();
    List<ProcessHandle> children = postmaster.children().toList();
    postmaster.destroyForcibly();
    await()
        .until(() -> !postmaster.isAlive() && children.stream().noneMatch(ProcessHandle::isAlive));
    server.close();
  }

  /** The superuser's login to {@link #DATABASE}. */
  public static LedgerConfig config(EmbeddedDatabase server) {
    return LedgerConfig.of(server.jdbcUrl(DATABASE), EmbeddedDatabase.USER, EmbeddedDatabase.USER);
  }

  private static synchronized void copyOriginal(Path directory) {
    Path home =
        Path.of(
            System.getProperty("test.shared", "target"),
            "migrated-server",
            System.getProperty("embedded.postgres.version", ""));
    try (FileChannel lock =
        FileChannel.open(Files.createDirectories(home).resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      Path original = home.resolve("data");
      Path stamp = home.resolve("checksum");
      String checksum = checksumOfCode();
      if (Files.exists(stamp) && Files.readString(stamp).equals(checksum)) {
        copy(original, directory);
        return;
      }
      create(directory);
      Files.deleteIfExists(stamp);
      ScratchDirectory.delete(original);
      copy(directory, original);
      Files.writeString(stamp, checksum);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void create(Path directory) throws IOException {
    try (EmbeddedDatabase server = EmbeddedDatabase.start(directory, 0, Map.of("fsync", "off"))) {
      server.createDatabase(DATABASE);
      Migrator.migrate(config(server));
    }
  }

  private static String checksumOfCode() throws IOException {
    CRC32 checksum = new CRC32();
    checksum.update(
        Flyway.class
            .getProtectionDomain()
            .getCodeSource()
            .getLocation()
            .toString()
            .getBytes(UTF_8));
    try (InputStream self = MigratedServer.class.getResourceAsStream("MigratedServer.class")) {
      checksum.update(self.readAllBytes());
    }
    for (Class<?> type : List.of(Migrator.class, EmbeddedDatabase.class)) {
      try {
        Path code = Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
        if (Files.isDirectory(code)) {
          add(checksum, code.resolve("io"));
        } else {
          try (FileSystem jar = FileSystems.newFileSystem(code)) {
            add(checksum, jar.getPath("io"));
          }
        }
      } catch (URISyntaxException e) {
        throw new IllegalStateException(e);
      }
    }
    return Long.toHexString(checksum.getValue());
  }

  static void add(CRC32 checksum, Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        checksum.update(directory.relativize(file).toString().getBytes(UTF_8));
        checksum.update(Files.readAllBytes(file));
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), COPY_ATTRIBUTES);
      }
    }
  }
}
