package io.escapement.embedded.stub;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.StringTokenizer;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Verifies signatures as defined by Standard Webhooks: {@code v1,} and the base64 of the
 * HMAC-SHA256 of {@code id.timestamp.body}. A request may have several signatures, of which one
 * must match. Its timestamp must be within five minutes of this host's clock. Thread-safe.
 */
final class SignatureVerifier {

  private static final String PREFIX = "whsec_";
  private static final Duration TOLERANCE = Duration.ofMinutes(5);

  private static final String ALGORITHM = "HmacSHA256";
  private static final String VERSION = "v1,";

  private final SecretKeySpec key;

  private SignatureVerifier(byte[] secret) {
    this.key = new SecretKeySpec(secret, ALGORITHM);
  }

  /**
   * Parses a secret.
   *
   * @throws StubStartException if it is invalid; the message does not contain the secret
   */
  static SignatureVerifier of(String secret) {
    try {
      byte[] bytes =
          secret.startsWith(PREFIX)
              ? Base64.getDecoder().decode(secret.substring(PREFIX.length()))
              : new byte[0];
      if (bytes.length > 0) {
        return new SignatureVerifier(bytes);
      }
      throw invalidSecret(null);
    } catch (IllegalArgumentException e) {
      throw invalidSecret(e);
    }
  }

  /** Starts a signature; the caller updates it with the body. */
  Mac begin(@Nullable String id, @Nullable String timestamp) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      mac.update((id + "." + timestamp + ".").getBytes(StandardCharsets.UTF_8));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime has " + ALGORITHM, e);
    }
  }

  /**
   * Verifies the signatures of a request.
   *
   * @param mac updated with the whole body
   * @throws RequestException with status 401 if no signature matches
   */
  void verify(
      Mac mac, @Nullable String id, @Nullable String timestamp, @Nullable String signatures) {
    if (id == null || timestamp == null || signatures == null) {
      throw new RequestException(
          401, "not signed: webhook-id, webhook-timestamp or webhook-signature is missing");
    }
    if (!isNear(timestamp)) {
      throw new RequestException(
          401,
          "webhook-timestamp is not within "
              + TOLERANCE.toMinutes()
              + " minutes of the stub's clock");
    }
    byte[] expected = mac.doFinal();
    StringTokenizer each = new StringTokenizer(signatures, " ");
    while (each.hasMoreTokens()) {
      if (matches(expected, each.nextToken())) {
        return;
      }
    }
    throw new RequestException(401, "webhook-signature does not match");
  }

  private static boolean matches(byte[] expected, String signature) {
    try {
      return signature.startsWith(VERSION)
          && MessageDigest.isEqual(
              expected, Base64.getDecoder().decode(signature.substring(VERSION.length())));
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static boolean isNear(String timestamp) {
    try {
      long distance = Math.abs(Long.parseLong(timestamp) - Instant.now().getEpochSecond());
      return distance >= 0 && distance <= TOLERANCE.toSeconds();
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private static StubStartException invalidSecret(@Nullable Throwable cause) {
    return new StubStartException(
        "--signing-secret is not a Standard Webhooks secret; it must be "
            + PREFIX
            + " followed by base64",
        true,
        cause);
  }
}
