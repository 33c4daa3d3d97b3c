package io.escapement.dispatcher.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Certificates and a private key in PEM or PKCS#12, or a certificate in DER. Every method throws
 * {@link IllegalArgumentException} with a message for the user, without the file's content.
 */
final class CertificateFile {

  private static final String BEGIN = "-----BEGIN ";
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
  private static final int MAX_SHOWN_PATH = 200;

  private final byte[] bytes;
  private final List<MatchResult> blocks;
  private final char[] password;
  private final String passwordKey;

  private CertificateFile(byte[] bytes, String password, String passwordKey) {
    this.bytes = bytes;
    this.blocks = BLOCK.matcher(new String(bytes, StandardCharsets.ISO_8859_1)).results().toList();
    this.password = password.toCharArray();
    this.passwordKey = passwordKey;
  }

  /**
   * Reads a file.
   *
   * @param value its path, or PEM text
   * @param passwordKey the key that sets the password, for messages
   */
  static CertificateFile read(String value, String password, String passwordKey) {
    if (value.contains(BEGIN)) {
      return new CertificateFile(value.getBytes(StandardCharsets.UTF_8), password, passwordKey);
    }
    try {
      return new CertificateFile(Files.readAllBytes(Path.of(value)), password, passwordKey);
    } catch (IOException | InvalidPathException e) {
      // A key in base64 is not a path, and must not be shown as one.
      throw new IllegalArgumentException(
          value.length() > MAX_SHOWN_PATH || value.matches("[A-Za-z0-9+/=\\s]{60,}")
              ? "is neither the path of a readable file nor PEM text"
              : "the file " + value + " can't be read; create it or allow access",
          e);
    }
  }

  /** At least one; a key's chain begins with its own certificate. */
  List<Certificate> certificates() {
    List<Certificate> certificates = new ArrayList<>();
    try {
      if (!blocks.isEmpty()) {
        for (MatchResult block : blocks) {
          if (block.group(1).equals("CERTIFICATE")) {
            certificates.add(certificate(content(block)));
          }
        }
      } else {
        certificates.addAll(binaryCertificates());
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("has a damaged certificate; export it again", e);
    }
    if (certificates.isEmpty()) {
      throw new IllegalArgumentException(
          "has no certificate that Java can read; use a PEM file with BEGIN CERTIFICATE");
    }
    return certificates;
  }

  private List<Certificate> binaryCertificates() throws GeneralSecurityException {
    try {
      return List.of(certificate(bytes));
    } catch (CertificateException notDer) {
      KeyStore store = store();
      String key = keyAlias(store);
      if (key != null) {
        Certificate[] chain = store.getCertificateChain(key);
        return chain == null ? List.of() : List.of(chain);
      }
      List<Certificate> trusted = new ArrayList<>();
      for (String alias : Collections.list(store.aliases())) {
        if (store.isCertificateEntry(alias)) {
          trusted.add(store.getCertificate(alias));
        }
      }
      return trusted;
    }
  }

  private static Certificate certificate(byte[] der) throws CertificateException {
    return CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(der));
  }

  /** Returns the file's private key, which must belong to the certificate. */
  PrivateKey keyOf(Certificate certificate) {
    try {
      PrivateKey key = blocks.isEmpty() ? storedKey() : pemKey(certificate);
      if (key == null) {
        throw new IllegalArgumentException(
            "has no private key; set tls.key to the PEM file that has it");
      }
      requirePair(key, certificate);
      return key;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "the private key is damaged or does not belong to the first certificate of"
              + " tls.certificate",
          e);
    }
  }

  private @Nullable PrivateKey storedKey() throws GeneralSecurityException {
    KeyStore store = store();
    String alias = keyAlias(store);
    return alias == null ? null : (PrivateKey) store.getKey(alias, password);
  }

  private @Nullable PrivateKey pemKey(Certificate certificate)
      throws GeneralSecurityException, IOException {
    for (MatchResult block : blocks) {
      String label = block.group(1);
      if (!label.endsWith("PRIVATE KEY")) {
        continue;
      }
      if (block.group(2).contains("Proc-Type:")) {
        throw new IllegalArgumentException(
            "the key has OpenSSL's old encryption; convert it with: openssl pkcs8 -topk8");
      }
      byte[] der = content(block);
      if (label.startsWith("ENCRYPTED")) {
        try {
          der = PrivateKeys.decrypt(der, password);
        } catch (GeneralSecurityException | IOException e) {
          throw new IllegalArgumentException(
              "the key can't be decrypted; check " + passwordKey + ", and encrypt it with AES", e);
        }
      }
      boolean traditional = label.startsWith("RSA") || label.startsWith("EC");
      return PrivateKeys.decode(der, traditional, certificate.getPublicKey());
    }
    return null;
  }

  private KeyStore store() throws GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try {
      store.load(new ByteArrayInputStream(bytes), password);
      return store;
    } catch (IOException e) {
      throw new IllegalArgumentException(
          e.getCause() instanceof UnrecoverableKeyException
              ? "the password is wrong; check " + passwordKey
              : "is neither PEM nor PKCS#12; export it in one of these formats",
          e);
    }
  }

  private static @Nullable String keyAlias(KeyStore store) throws GeneralSecurityException {
    String found = null;
    for (String alias : Collections.list(store.aliases())) {
      if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
        if (found != null) {
          throw new IllegalArgumentException("has several private keys; export the one to use");
        }
        found = alias;
      }
    }
    return found;
  }

  private static byte[] content(MatchResult block) throws GeneralSecurityException {
    try {
      return Base64.getMimeDecoder().decode(block.group(2));
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("not base64", e);
    }
  }

  /** Otherwise the mistake would show only as a failure of every call. */
  private static void requirePair(PrivateKey key, Certificate certificate)
      throws GeneralSecurityException {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(key);
    signature.update((byte) 1);
    byte[] signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    signature.update((byte) 1);
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("not a pair");
    }
  }
}
