package io.escapement.dispatcher.http;

import io.escapement.api.Task;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The headers of the Standard Webhooks specification 1.0 (symmetric, {@code v1}). The id is the
 * idempotency key, so repeated calls have the same.
 */
final class WebhookSignature {

  private static final String ALGORITHM = "HmacSHA256";
  private static final String PREFIX = "whsec_";
  private static final Pattern SECRET = Pattern.compile("[^,\\s]+");
  private static final int MIN_SECRET_BYTES = 24;
  private static final int MAX_SECRET_BYTES = 64;

  private WebhookSignature() {}

  /**
   * Decodes secrets that are separated by commas or white space. Each is base64, with or without
   * the specification's prefix {@code whsec_}.
   *
   * @throws IllegalArgumentException if one is not base64 or does not have 24 to 64 bytes
   */
  static List<byte[]> secrets(String text) {
    List<byte[]> secrets =
        SECRET.matcher(text).results().map(found -> secret(found.group())).toList();
    if (secrets.isEmpty() && !text.isEmpty()) {
      throw new IllegalArgumentException("has only separators; set a secret, or remove the key");
    }
    return secrets;
  }

  private static byte[] secret(String text) {
    String encoded = text.startsWith(PREFIX) ? text.substring(PREFIX.length()) : text;
    byte[] secret;
    try {
      secret = Base64.getDecoder().decode(encoded);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "a signing secret must be base64, with or without whsec_", e);
    }
    if (secret.length < MIN_SECRET_BYTES || secret.length > MAX_SECRET_BYTES) {
      throw new IllegalArgumentException(
          "a signing secret must have %d to %d bytes, not %d"
              .formatted(MIN_SECRET_BYTES, MAX_SECRET_BYTES, secret.length));
    }
    return secret;
  }

  /** Signs with each secret, so that a receiver may know any one of them. */
  static Map<String, String> headers(List<byte[]> secrets, Task task, byte[] body) {
    String id = task.idempotencyKey();
    String timestamp = Long.toString(task.claimedAt().getEpochSecond());
    StringJoiner signatures = new StringJoiner(" ");
    for (byte[] secret : secrets) {
      signatures.add("v1," + sign(secret, id + "." + timestamp + ".", body));
    }
    return Map.of(
        "webhook-id", id,
        "webhook-timestamp", timestamp,
        "webhook-signature", signatures.toString());
  }

  private static String sign(byte[] secret, String prefix, byte[] body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret, ALGORITHM));
      mac.update(prefix.getBytes(StandardCharsets.UTF_8));
      return Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }
}
