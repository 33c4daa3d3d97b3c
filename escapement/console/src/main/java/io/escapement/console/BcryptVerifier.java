package io.escapement.console;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.springframework.security.crypto.bcrypt.BCrypt;

/**
 * Checks passwords against bcrypt hashes, one at a time, so that guesses occupy at most one core.
 * Browsers send the password with each request, so a right one is remembered as a keyed digest, and
 * then waits for nobody. Thread-safe.
 */
final class BcryptVerifier {

  /** With the costs that htpasswd allows. */
  private static final Pattern HASH =
      Pattern.compile("\\$2[aby]\\$(0[4-9]|1[0-7])\\$[./A-Za-z0-9]{53}");

  /** bcrypt ignores the rest. */
  private static final int MAX_PASSWORD_BYTES = 72;

  private static final Duration MAX_WAIT = Duration.ofSeconds(10);
  private static final String HMAC = "HmacSHA256";

  /** On a virtual thread, hashing would block the other requests on the same carrier thread. */
  private static final Executor OWN_THREAD =
      work -> Thread.ofPlatform().daemon().name("console-bcrypt").start(work);

  private final BiPredicate<byte[], String> check;
  private final Duration maxWait;
  private final SecretKeySpec key;
  private final Semaphore turn = new Semaphore(1, true);
  private final Map<String, byte[]> digestByHash = new ConcurrentHashMap<>();

  BcryptVerifier() {
    this(BCrypt::checkpw, MAX_WAIT);
  }

  BcryptVerifier(BiPredicate<byte[], String> check, Duration maxWait) {
    this.check = check;
    this.maxWait = maxWait;
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    this.key = new SecretKeySpec(secret, HMAC);
  }

  static boolean isHash(String text) {
    return HASH.matcher(text).matches();
  }

  /**
   * Whether the password matches one of the login's hashes. A mismatch takes as much work as the
   * most costly of all hashes, so that its time does not tell whether the login exists.
   *
   * @param own the login's hashes; empty if it is unknown
   * @param all the hashes of all logins; others are forgotten
   * @throws HttpError if other checks take too long
   */
  boolean matches(byte[] password, List<String> own, List<String> all) throws HttpError {
    digestByHash.keySet().retainAll(Set.copyOf(all));
    byte[] used = Arrays.copyOf(password, Math.min(password.length, MAX_PASSWORD_BYTES));
    if (all.isEmpty() || hasNul(used)) {
      return false;
    }
    byte[] digest = digest(used);
    if (isRemembered(digest, own)) {
      return true;
    }
    awaitTurn();
    try {
      // Check again: a browser sends its first requests at once, and another may have just passed.
      return isRemembered(digest, own)
          || CompletableFuture.supplyAsync(() -> compute(used, digest, own, all), OWN_THREAD)
              .join();
    } finally {
      turn.release();
    }
  }

  private boolean compute(byte[] password, byte[] digest, List<String> own, List<String> all) {
    long missingRounds = 1L << all.stream().mapToInt(BcryptVerifier::cost).max().orElseThrow();
    for (String hash : own) {
      if (check.test(password, hash)) {
        digestByHash.put(hash, digest);
        return true;
      }
      missingRounds -= 1L << cost(hash);
    }
    while (missingRounds > 0) {
      int cost = Long.numberOfTrailingZeros(missingRounds);
      var _ = check.test(password, "$2y$" + cost / 10 + cost % 10 + "$" + ".".repeat(53));
      missingRounds -= 1L << cost;
    }
    return false;
  }

  private void awaitTurn() throws HttpError {
    try {
      if (turn.tryAcquire(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new HttpError(429, "Too many logins are being checked. Try again in a moment.");
  }

  private boolean isRemembered(byte[] digest, List<String> hashes) {
    return hashes.stream().anyMatch(hash -> MessageDigest.isEqual(digest, digestByHash.get(hash)));
  }

  private byte[] digest(byte[] password) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(key);
      return mac.doFinal(password);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no " + HMAC, e);
    }
  }

  /** No password of htpasswd has a NUL, and bcrypt can't tell "a" from "a\0a". */
  private static boolean hasNul(byte[] password) {
    for (byte one : password) {
      if (one == 0) {
        return true;
      }
    }
    return false;
  }

  private static int cost(String hash) {
    return Integer.parseInt(hash.substring(4, 6));
  }
}
