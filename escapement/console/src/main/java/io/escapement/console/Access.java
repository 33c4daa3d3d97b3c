package io.escapement.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates requests. On a loopback address, everybody on this host is let in. Any other
 * address needs passwords or a proxy.
 */
final class Access {

  /**
   * Hosts that are always allowed. DNS rebinding needs a domain name, so these are safe from it.
   */
  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|\\[[0-9a-fA-F:.]+]|localhost");

  /** Makes guessing slow. */
  private static final Duration FAILURE_TIME = Duration.ofSeconds(1);

  private final ConsoleConfig config;
  private final @Nullable PasswordFile logins;

  Access(ConsoleConfig config, InetAddress address) {
    this.config = config;
    Path passwords = config.passwords();
    if (passwords != null && !config.proxy().isEmpty()) {
      throw new ConsoleException(
          "console.passwords and console.proxy are both set; set only one", null);
    }
    if (passwords == null && config.proxy().isEmpty() && !address.isLoopbackAddress()) {
      throw new ConsoleException(
          "console.listen is %s, which others can reach; set console.passwords or console.proxy to require a login"
              .formatted(config.listen()),
          null);
    }
    this.logins =
        passwords == null ? null : new PasswordFile(passwords, new BcryptVerifier(), FAILURE_TIME);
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
    return logins == null
        ? System.getProperty("user.name")
        : withPassword(logins, headers.getFirst("Authorization"));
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

  private static String withPassword(PasswordFile logins, @Nullable String authorization)
      throws HttpError, IOException {
    if (authorization != null && authorization.startsWith("Basic ")) {
      byte[] given = decoded(authorization.substring("Basic ".length()));
      Optional<String> name = logins.authenticate(given);
      if (name.isPresent()) {
        return name.get();
      }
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
