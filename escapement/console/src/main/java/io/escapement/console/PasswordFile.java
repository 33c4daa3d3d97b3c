package io.escapement.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.text.TextFile;
import io.escapement.text.TextFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of {@code console.passwords}. It is read for each request, so a change applies at once.
 * Thread-safe.
 */
final class PasswordFile {

  private static final Set<PosixFilePermission> OTHERS =
      Set.of(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_READ);

  /**
   * Recognises hashes. If one were taken as a plain password, anyone who read the file could log
   * in.
   */
  private static final Pattern LIKE_HASH =
      Pattern.compile("\\$(2[abxy]|apr1)\\$|\\$[1256y]\\$[^$]*\\$|\\{S?SHA}");

  private static final Logger LOG = LoggerFactory.getLogger(PasswordFile.class);

  private record Entry(int line, String name, String secret) {
    boolean isBcrypt() {
      return BcryptVerifier.isHash(secret.strip());
    }

    boolean isPlain() {
      return !LIKE_HASH.matcher(secret.strip()).lookingAt();
    }
  }

  private final Path file;
  private final BcryptVerifier bcrypt;
  private final Duration failureTime;
  private volatile List<String> reportedFaults = List.of();

  /**
   * Checks the file, and warns of plain passwords.
   *
   * @param failureTime the least time that a failed login takes
   * @throws ConsoleException if the file can't be used
   */
  PasswordFile(Path file, BcryptVerifier bcrypt, Duration failureTime) {
    this.file = file;
    this.bcrypt = bcrypt;
    this.failureTime = failureTime;
    List<Entry> entries;
    try {
      entries = read();
      if (Files.getPosixFilePermissions(file).stream().anyMatch(OTHERS::contains)) {
        throw new ConsoleException(
            "console.passwords: others can read " + file + "; run chmod 600 " + file, null);
      }
    } catch (IOException e) {
      throw new ConsoleException("console.passwords: " + e.getMessage(), e);
    }
    List<String> faults = faults(entries);
    if (!faults.isEmpty()) {
      throw new ConsoleException(faults.getFirst(), null);
    }
    List<String> plain = entries.stream().filter(Entry::isPlain).map(Entry::name).toList();
    if (!plain.isEmpty()) {
      LOG.warn(
          "console.passwords: {} has plain passwords for {}; replace each with: htpasswd -B {} NAME",
          file,
          String.join(", ", plain),
          file);
    }
  }

  /**
   * Returns the login's name, or nothing if the name or the password is wrong.
   *
   * @param credentials {@code name:password} in UTF-8
   * @throws HttpError if too many logins wait for their check
   */
  Optional<String> authenticate(byte[] credentials) throws IOException, HttpError {
    long endNanos = System.nanoTime() + failureTime.toNanos();
    List<Entry> entries = read();
    reportNewFaults(entries);
    int colon = 0;
    while (colon < credentials.length && credentials[colon] != ':') {
      colon++;
    }
    if (colon < credentials.length) {
      String name = new String(credentials, 0, colon, UTF_8);
      if (matches(entries, name, Arrays.copyOfRange(credentials, colon + 1, credentials.length))) {
        return Optional.of(name);
      }
    }
    LOG.warn("login failed: wrong name or password");
    while (endNanos - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(endNanos - System.nanoTime());
    }
    return Optional.empty();
  }

  private boolean matches(List<Entry> entries, String name, byte[] password) throws HttpError {
    List<Entry> own = entries.stream().filter(entry -> entry.name().equals(name)).toList();
    return own.stream()
            .filter(Entry::isPlain)
            .anyMatch(entry -> MessageDigest.isEqual(password, entry.secret().getBytes(UTF_8)))
        || bcrypt.matches(password, hashes(own), hashes(entries));
  }

  private static List<String> hashes(List<Entry> entries) {
    return entries.stream().filter(Entry::isBcrypt).map(entry -> entry.secret().strip()).toList();
  }

  /** A wrong line that is added while the console runs locks out only its own user. */
  private void reportNewFaults(List<Entry> entries) {
    List<String> faults = faults(entries);
    if (!faults.equals(reportedFaults)) {
      reportedFaults = faults;
      faults.forEach(LOG::warn);
    }
  }

  private List<String> faults(List<Entry> entries) {
    return entries.stream()
        .filter(entry -> !entry.isPlain() && !entry.isBcrypt())
        .map(
            entry ->
                ("console.passwords: %s:%s: the password of %s looks like a hash, but is not a valid"
                        + " bcrypt hash of cost 4 to 17; set it again with: htpasswd -B %s %s")
                    .formatted(file, entry.line(), entry.name(), file, entry.name()))
        .toList();
  }

  /** A line that was commented out must not be a login. */
  private List<Entry> read() throws IOException {
    List<String> lines;
    try {
      lines = TextFile.read(file).lines().toList();
    } catch (TextFileException e) {
      throw new IOException(e.getMessage(), e);
    }
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (line.indexOf(TextFile.BYTE_ORDER_MARK) == 0) {
        line = line.substring(1);
      }
      int colon = line.indexOf(':');
      if (colon > 0 && !line.stripLeading().startsWith("#")) {
        entries.add(new Entry(i + 1, line.substring(0, colon), line.substring(colon + 1)));
      }
    }
    return entries;
  }
}
