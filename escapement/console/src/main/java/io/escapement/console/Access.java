package io.escapement.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.escapement.text.TextFile;
import io.escapement.text.TextFileException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates requests. On a loopback address, everybody on this host is let in. Any other
 * address needs passwords or a proxy.
 */
final class Access {

  private static final Set<PosixFilePermission> OTHERS =
      Set.of(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_READ);

  /** Against DNS rebinding: another site can point its name at this host, but not an address. */
  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|\\[[0-9a-fA-F:.]+]|localhost");

  /** Makes guessing slow. */
  private static final long GUESS_NANOS = 1_000_000_000;

  private static final Logger LOG = LoggerFactory.getLogger(Access.class);

  private final ConsoleConfig config;

  Access(ConsoleConfig config, InetAddress address) {
    this.config = config;
    Path passwords = config.passwords();
    if (passwords != null && !config.proxy().isEmpty()) {
      throw new ConsoleException(
          "console.passwords and console.proxy are both set; set only one", null);
    }
    if (passwords != null) {
      checkFile(passwords);
    } else if (config.proxy().isEmpty() && !address.isLoopbackAddress()) {
      throw new ConsoleException(
          "console.listen is %s, which others can reach; set console.passwords or console.proxy to require a login"
              .formatted(config.listen()),
          null);
    }
  }

  private static void checkFile(Path file) {
    try {
      logins(file);
      if (Files.getPosixFilePermissions(file).stream().anyMatch(OTHERS::contains)) {
        throw new ConsoleException(
            "console.passwords: others can read " + file + "; run chmod 600 " + file, null);
      }
    } catch (IOException e) {
      throw new ConsoleException("console.passwords: " + e.getMessage(), e);
    }
  }

  /** The lines {@code name:password}. A line that was commented out must not be a login. */
  private static List<String> logins(Path file) throws IOException {
    try {
      return TextFile.read(file)
          .lines()
          .map(line -> line.indexOf(TextFile.BYTE_ORDER_MARK) == 0 ? line.substring(1) : line)
          .filter(line -> line.indexOf(':') > 0 && !line.stripLeading().startsWith("#"))
          .toList();
    } catch (TextFileException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** The authenticated person's name. */
  String person(HttpExchange exchange) throws HttpError, IOException {
    Headers headers = exchange.getRequestHeaders();
    String host = Objects.requireNonNullElse(headers.getFirst("Host"), "");
    String name = host.replaceFirst(":\\d+$", "");
    if (!ADDRESS.matcher(name).matches() && !config.names().contains(name)) {
      throw new HttpError(421, "Unknown host name " + name + ". Add it to console.names.");
    }
    if (exchange.getRequestMethod().equals("POST") && !isOwnPage(headers, host)) {
      throw new HttpError(403, "Cross-origin requests are not allowed.");
    }
    if (!config.proxy().isEmpty()) {
      return behindProxy(exchange);
    }
    Path passwords = config.passwords();
    return passwords == null
        ? System.getProperty("user.name")
        : withPassword(passwords, headers.getFirst("Authorization"));
  }

  private static boolean isOwnPage(Headers headers, String host) {
    String site = headers.getFirst("Sec-Fetch-Site");
    String origin = headers.getFirst("Origin");
    return site == null
        ? origin != null && origin.replaceFirst("^https?://", "").equals(host)
        : site.equals("same-origin");
  }

  private String behindProxy(HttpExchange exchange) throws HttpError, UnknownHostException {
    InetAddress peer = exchange.getRemoteAddress().getAddress();
    List<String> names = exchange.getRequestHeaders().getOrDefault("X-Forwarded-User", List.of());
    if (!peer.equals(InetAddress.getByName(config.proxy()))
        || names.size() != 1
        || names.getFirst().isBlank()) {
      throw new HttpError(403, "Log in through the proxy that is set in console.proxy.");
    }
    return names.getFirst();
  }

  private static String withPassword(Path passwords, @Nullable String authorization)
      throws HttpError, IOException {
    if (authorization != null && authorization.startsWith("Basic ")) {
      byte[] given = decoded(authorization.substring("Basic ".length()));
      for (String line : logins(passwords)) {
        if (MessageDigest.isEqual(line.getBytes(UTF_8), given)) {
          return line.substring(0, line.indexOf(':'));
        }
      }
      LOG.warn("login failed: wrong name or password");
      LockSupport.parkNanos(GUESS_NANOS);
    }
    throw new HttpError(401, "Log in with your name and password.");
  }

  private static byte[] decoded(String text) {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      return new byte[0];
    }
  }
}
