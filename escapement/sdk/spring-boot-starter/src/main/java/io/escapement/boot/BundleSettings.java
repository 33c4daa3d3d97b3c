package io.escapement.boot;

import io.escapement.config.ConfigException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.springframework.boot.ssl.SslBundle;

/** Writes an SSL bundle as settings of Kafka's clients, because Escapement's settings are text. */
final class BundleSettings {
  private BundleSettings() {}

  /** Leaves out the trust store or key store if the application's {@code own} settings name one. */
  static Map<String, String> of(SslBundle bundle, Set<String> own) {
    Map<String, String> settings = new TreeMap<>();
    try {
      if (own.stream().noneMatch(name -> name.startsWith("kafka.ssl.truststore."))) {
        addTrusted(settings, bundle);
      }
      if (own.stream().noneMatch(name -> name.startsWith("kafka.ssl.keystore."))) {
        addKey(settings, bundle);
      }
    } catch (GeneralSecurityException e) {
      throw new ConfigException(
          "spring.kafka.ssl.bundle can't be used (%s); name its stores in escapement.kafka.ssl.*"
              .formatted(e.getMessage()),
          e);
    }
    String[] ciphers = bundle.getOptions().getCiphers();
    if (ciphers != null) {
      settings.put("ssl.cipher.suites", String.join(",", ciphers));
    }
    String[] protocols = bundle.getOptions().getEnabledProtocols();
    if (protocols != null) {
      settings.put("ssl.enabled.protocols", String.join(",", protocols));
    }
    return settings;
  }

  private static void addTrusted(Map<String, String> settings, SslBundle bundle)
      throws GeneralSecurityException {
    for (TrustManager manager : bundle.getManagers().getTrustManagers()) {
      if (manager instanceof X509TrustManager trust) {
        settings.put("ssl.truststore.type", "PEM");
        settings.put("ssl.truststore.certificates", pem(trust.getAcceptedIssuers()));
      }
    }
  }

  private static void addKey(Map<String, String> settings, SslBundle bundle)
      throws GeneralSecurityException {
    KeyStore store = bundle.getStores().getKeyStore();
    if (store == null) {
      return;
    }
    String chosen = bundle.getKey().getAlias();
    String password =
        Objects.requireNonNullElse(
            bundle.getKey().getPassword(),
            Objects.requireNonNullElse(bundle.getStores().getKeyStorePassword(), ""));
    for (String alias : chosen == null ? Collections.list(store.aliases()) : List.of(chosen)) {
      if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
        byte[] key = store.getKey(alias, password.toCharArray()).getEncoded();
        if (key == null || settings.containsKey("ssl.keystore.key")) {
          throw new GeneralSecurityException(
              key == null ? "its key can't be exported" : "it has several keys and no key.alias");
        }
        settings.put("ssl.keystore.type", "PEM");
        settings.put("ssl.keystore.key", pem("PRIVATE KEY", key));
        settings.put("ssl.keystore.certificate.chain", pem(store.getCertificateChain(alias)));
      }
    }
  }

  private static String pem(Certificate[] certificates) throws GeneralSecurityException {
    StringBuilder all = new StringBuilder();
    for (Certificate certificate : certificates) {
      all.append(pem("CERTIFICATE", certificate.getEncoded()));
    }
    return all.toString();
  }

  private static String pem(String type, byte[] encoded) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(type, Base64.getEncoder().encodeToString(encoded), type);
  }
}
