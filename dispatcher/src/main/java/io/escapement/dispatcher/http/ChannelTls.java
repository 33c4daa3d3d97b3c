package io.escapement.dispatcher.http;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertPathBuilderException;
import java.security.cert.Certificate;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.DefaultHostnameVerifier;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.HttpsSupport;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.ssl.SSLContexts;
import org.jspecify.annotations.Nullable;

/** The TLS settings of a channel: the trusted certificates and the client certificate. */
final class ChannelTls {

  /** The JDK has no type for the alerts of RFC 8446, section 6.2. */
  private static final Pattern CERTIFICATE_ALERT =
      Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca|access_denied)");

  private ChannelTls() {}

  /** Without the keys {@code tls.*}, the JVM's settings apply. */
  @SuppressWarnings("deprecation") // In older versions, createDefault ignores the JVM's key store.
  static TlsSocketStrategy read(ChannelSettings settings) {
    settings.require("tls.ca", "tls.ca-password");
    settings.require("tls.certificate", "tls.key", "tls.password");
    SSLContext context;
    if (settings.isSet("tls.ca") || settings.isSet("tls.certificate")) {
      if (settings.parsed("url", Template::ofUrl).isPlainHttp()) {
        settings.warn("url", "calls use no TLS, so tls.* does not apply to them; use https://");
      }
      context = context(settings);
    } else {
      context = SSLContexts.createSystemDefault();
    }
    TlsSocketStrategy usual = strategy(context, HostnameVerificationPolicy.BUILTIN);
    // The JDK rejects every certificate for a host name with an underscore, such as mail_service,
    // so the HTTP client verifies those names.
    TlsSocketStrategy underscored = strategy(context, HostnameVerificationPolicy.CLIENT);
    return (socket, host, port, attachment, call) ->
        (host.contains("_") ? underscored : usual).upgrade(socket, host, port, attachment, call);
  }

  /**
   * Whether a server has refused our certificate, or the lack of one. TLS 1.3 reports that only
   * after the client has finished its handshake and written the request.
   */
  static boolean isCertificateRefusal(IOException e) {
    return e instanceof SSLException
        && CERTIFICATE_ALERT.matcher(String.valueOf(e.getMessage())).find();
  }

  /** What to do if the server's certificate is not trusted; otherwise empty. */
  static String advice(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertPathBuilderException) {
        return "the server's certificate is not trusted; set tls.ca to its authority: ";
      }
    }
    return "";
  }

  @SuppressWarnings("deprecation") // Nothing else reads https.protocols and https.cipherSuites.
  private static TlsSocketStrategy strategy(SSLContext context, HostnameVerificationPolicy policy) {
    return new DefaultClientTlsStrategy(
        context,
        HttpsSupport.getSystemProtocols(),
        HttpsSupport.getSystemCipherSuits(),
        null,
        policy,
        policy == HostnameVerificationPolicy.CLIENT ? new DefaultHostnameVerifier() : null);
  }

  private static SSLContext context(ChannelSettings settings) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keyManagers(settings), trustManagers(settings), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw settings.wrong(
          settings.isSet("tls.certificate") ? "tls.certificate" : "tls.ca",
          "can't be used: " + e.getMessage());
    }
  }

  private static TrustManager @Nullable [] trustManagers(ChannelSettings settings)
      throws GeneralSecurityException, IOException {
    List<Certificate> authorities =
        settings.ifSet("tls.ca", value -> file(value, settings, "tls.ca-password").certificates());
    if (authorities == null) {
      return null;
    }
    KeyStore store = emptyStore();
    for (int i = 0; i < authorities.size(); i++) {
      store.setCertificateEntry("ca" + i, authorities.get(i));
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  private static KeyManager @Nullable [] keyManagers(ChannelSettings settings)
      throws GeneralSecurityException, IOException {
    List<Certificate> chain =
        settings.ifSet(
            "tls.certificate", value -> file(value, settings, "tls.password").certificates());
    if (chain == null) {
      return null;
    }
    PrivateKey key =
        settings.parsed(
            settings.isSet("tls.key") ? "tls.key" : "tls.certificate",
            value -> file(value, settings, "tls.password").keyOf(chain.getFirst()));
    // The store exists only in memory.
    char[] password = "unused".toCharArray();
    KeyStore store = emptyStore();
    store.setKeyEntry("client", key, password, chain.toArray(Certificate[]::new));
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, password);
    return factory.getKeyManagers();
  }

  private static CertificateFile file(String value, ChannelSettings settings, String passwordKey) {
    return CertificateFile.read(value, settings.value(passwordKey), passwordKey);
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }
}
