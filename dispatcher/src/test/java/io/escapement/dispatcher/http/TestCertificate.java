package io.escapement.dispatcher.http;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A new key and its certificate.
 *
 * @param chain from its own certificate to the root
 */
record TestCertificate(KeyPair keys, List<X509Certificate> chain) {

  private static final AtomicLong SERIAL = new AtomicLong();

  static TestCertificate root(String name) {
    return create(name, "EC", true, null);
  }

  TestCertificate intermediate(String name) {
    return create(name, "EC", true, this);
  }

  TestCertificate issue(String host) {
    return issue(host, "EC");
  }

  TestCertificate issue(String host, String algorithm) {
    return create(host, algorithm, false, this);
  }

  @SuppressWarnings("JavaUtilDate")
  private static TestCertificate create(
      String name, String algorithm, boolean authority, @Nullable TestCertificate issuer) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      if (algorithm.equals("RSA")) {
        generator.initialize(2048);
      }
      KeyPair keys = generator.generateKeyPair();
      X500Principal subject = new X500Principal("CN=" + name);
      X509v3CertificateBuilder builder =
          new JcaX509v3CertificateBuilder(
                  issuer == null ? subject : issuer.certificate().getSubjectX500Principal(),
                  BigInteger.valueOf(SERIAL.incrementAndGet()),
                  Date.from(Instant.now().minus(Duration.ofDays(1))),
                  Date.from(Instant.now().plus(Duration.ofDays(1))),
                  subject,
                  keys.getPublic())
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(authority))
              .addExtension(
                  Extension.subjectAlternativeName,
                  false,
                  new GeneralNames(new GeneralName(GeneralName.dNSName, name)));
      KeyPair signer = issuer == null ? keys : issuer.keys;
      List<X509Certificate> chain = new ArrayList<>(issuer == null ? List.of() : issuer.chain);
      chain.addFirst(
          new JcaX509CertificateConverter()
              .getCertificate(
                  builder.build(
                      new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate()))));
      return new TestCertificate(keys, chain);
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  X509Certificate certificate() {
    return chain.getFirst();
  }

  /** A private key is written in its traditional form, PKCS#1 or SEC 1. */
  static String pem(Object... objects) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      for (Object object : objects) {
        writer.writeObject(object);
      }
    }
    return text.toString();
  }

  byte[] pkcs12(String password) throws GeneralSecurityException, IOException {
    return bytes(keyStore(password), password);
  }

  byte[] pkcs12TrustStore(String password) throws GeneralSecurityException, IOException {
    return bytes(trustStore(), password);
  }

  private static byte[] bytes(KeyStore store, String password)
      throws GeneralSecurityException, IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.store(bytes, password.toCharArray());
    return bytes.toByteArray();
  }

  private KeyStore keyStore(String password) throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "key", keys.getPrivate(), password.toCharArray(), chain.toArray(X509Certificate[]::new));
    return store;
  }

  private KeyStore trustStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("ca", certificate());
    return store;
  }

  /**
   * Starts a provider with this certificate.
   *
   * @param clients who must have issued a client's certificate; null if none is needed
   */
  TestProvider serve(String protocol, @Nullable TestCertificate clients)
      throws GeneralSecurityException, IOException {
    KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
    own.init(keyStore("server"), "server".toCharArray());
    TrustManagerFactory trusted = TrustManagerFactory.getInstance("PKIX");
    trusted.init((clients == null ? this : clients).trustStore());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
    return new TestProvider(
        accepted -> {
          SSLSocket socket =
              (SSLSocket) context.getSocketFactory().createSocket(accepted, null, false);
          socket.setEnabledProtocols(new String[] {protocol});
          socket.setNeedClientAuth(clients != null);
          socket.startHandshake();
          return socket;
        });
  }
}
