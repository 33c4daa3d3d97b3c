package io.escapement.dispatcher.http;

import static io.escapement.dispatcher.http.HttpChannelFixture.call;
import static io.escapement.dispatcher.http.HttpChannelFixture.loopback;
import static io.escapement.dispatcher.http.TestCertificate.pem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.DispatcherException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Private authorities and client certificates. */
@Tag("long")
class HttpChannelTlsTest {

  private static final String HOST = "api.test";
  private static final String TLS_13 = "TLSv1.3";
  private static final TestCertificate CA = TestCertificate.root("ca");
  private static final TestCertificate OTHER_CA = TestCertificate.root("other");
  private static final TestCertificate SERVER = CA.issue(HOST);
  private static final TestCertificate CLIENT = CA.intermediate("team").issue("client");

  @TempDir Path directory;

  @Test
  void aChannelTrustsItsOwnAuthoritiesAndNoOtherChannelDoes() throws Exception {
    try (TestProvider provider = SERVER.serve(TLS_13, null)) {
      String bundle = "\uFEFF# ours\n" + pem(OTHER_CA.certificate(), CA.certificate());
      for (String trust :
          List.of(
              "tls.ca = " + file(bundle.replace("\n", "\r\n")),
              "tls.ca = ${file:" + file(bundle) + "}",
              "tls.ca = " + file(CA.certificate().getEncoded()),
              "tls.ca = " + file(CA.pkcs12TrustStore("s3cret")) + "\ntls.ca-password = s3cret")) {
        assertThat(send(provider, HOST, trust)).as(trust).isInstanceOf(SendResult.Accepted.class);
      }
      provider.received.clear();
      assertThat(send(provider, HOST, ""))
          .isInstanceOfSatisfying(
              SendResult.Refused.class, no -> assertThat(no.why()).contains("set tls.ca"));
      assertThat(send(provider, HOST, trusting(OTHER_CA))).isInstanceOf(SendResult.Refused.class);
      assertThat(provider.received).isEmpty();
    }
  }

  @Test
  void theNameOfTheHostIsVerifiedWithOrWithoutAnUnderscore() throws Exception {
    try (TestProvider provider = CA.issue("mail_service").serve(TLS_13, null)) {
      assertThat(send(provider, HOST, trusting(CA))).isInstanceOf(SendResult.Refused.class);
      assertThat(send(provider, "sms_service", trusting(CA)))
          .isInstanceOf(SendResult.Refused.class);
      assertThat(send(provider, "mail_service", trusting(OTHER_CA)))
          .isInstanceOf(SendResult.Refused.class);
      assertThat(provider.received).isEmpty();
      assertThat(send(provider, "mail_service", trusting(CA)))
          .isInstanceOf(SendResult.Accepted.class);
    }
  }

  @Test
  void aClientCertificateIsReadInEachUsualFormat() throws Exception {
    TestCertificate rsa = CA.issue("client", "RSA");
    TestCertificate edwards = CA.issue("client", "Ed25519");
    PrivateKey key = CLIENT.keys().getPrivate();
    assertThat(pem(key)).contains("BEGIN EC PRIVATE KEY");
    assertThat(pem(rsa.keys().getPrivate())).contains("BEGIN RSA PRIVATE KEY");
    List<String> formats =
        List.of(
            identity(CLIENT, pem(key)),
            identity(CLIENT, pkcs8(key)),
            identity(CLIENT, encrypted(key)) + "tls.password = s3cret",
            identity(rsa, pem(rsa.keys().getPrivate())),
            identity(edwards, pkcs8(edwards.keys().getPrivate())),
            "tls.certificate = " + file(pem(key) + pem(CLIENT.chain().toArray())),
            "tls.certificate = " + file(CLIENT.pkcs12("s3cret")) + "\ntls.password = s3cret");
    try (TestProvider provider = SERVER.serve(TLS_13, CA)) {
      for (String format : formats) {
        assertThat(send(provider, HOST, trusting(CA) + format))
            .as("format %d", formats.indexOf(format))
            .isInstanceOf(SendResult.Accepted.class);
        SSLSocket socket = (SSLSocket) provider.received.getLast().connection();
        assertThat(socket.getSession().getPeerPrincipal().getName()).isEqualTo("CN=client");
      }
    }
  }

  @Test
  void queriesHaveTheCertificateTooAndItsConnectionsAreReused() throws Exception {
    try (TestProvider provider = SERVER.serve(TLS_13, CA);
        HttpChannel channel =
            channel(
                provider.port(),
                HOST,
                trusting(CA)
                    + identity(CLIENT, pem(CLIENT.keys().getPrivate()))
                    + "query.not-found = 202\nquery.url = https://api.test:"
                    + provider.port())) {
      assertThat(channel.send(call())).isInstanceOf(SendResult.Accepted.class);
      assertThat(channel.send(call())).isInstanceOf(SendResult.Accepted.class);
      assertThat(provider.connections()).isOne();
      assertThat(channel.query(call())).isInstanceOf(QueryResult.NotFound.class);
    }
  }

  @Test
  void aRefusedCertificateIsCertainOnlyIfTheRequestWasNotWritten() throws Exception {
    // Its issuer has the name of the real one, so the client offers it.
    TestCertificate forged = TestCertificate.root("ca").issue("client");
    for (String identity : List.of("", identity(forged, pem(forged.keys().getPrivate())))) {
      try (TestProvider early = SERVER.serve("TLSv1.2", CA);
          TestProvider late = SERVER.serve(TLS_13, CA)) {
        assertThat(send(early, HOST, trusting(CA) + identity))
            .isInstanceOf(SendResult.Refused.class);
        assertThat(send(late, HOST, trusting(CA) + identity))
            .isInstanceOfSatisfying(
                SendResult.Unauthorized.class,
                refused -> {
                  assertThat(refused.surelyNot()).isFalse();
                  assertThat(refused.why()).contains("check tls.certificate");
                });
        assertThat(early.received).isEmpty();
        assertThat(late.received).isEmpty();
      }
    }
  }

  @Test
  void aWrongFileIsNamedAtTheStartWithoutItsSecrets() throws Exception {
    PrivateKey key = CLIENT.keys().getPrivate();
    String encoded = Base64.getEncoder().encodeToString(key.getEncoded());
    String certificate = "tls.certificate = " + file(pem(CLIENT.certificate())) + "\n";
    assertWrong("tls.ca = " + directory.resolve("gone"), ":2: tls.ca: the file ");
    assertWrong("tls.ca = " + file("hello"), "is neither PEM nor PKCS#12");
    assertWrong("tls.ca = " + file(""), "is neither PEM nor PKCS#12");
    assertWrong("tls.ca = " + file(pem(key)), "has no certificate");
    assertWrong("tls.ca = " + file(pem(CA.certificate()).replace("MII", "")), "damaged");
    assertWrong("tls.key = " + file(pem(key)), "tls.key: needs tls.certificate");
    assertWrong(certificate, ":2: tls.certificate: has no private key; set tls.key");
    assertWrong(certificate + "tls.key = " + encoded, "tls.key: is neither the path of");
    assertWrong(identity(CLIENT, pem(SERVER.keys().getPrivate())), ":3: tls.key: the private key");
    assertWrong(identity(CLIENT, encrypted(key)) + "tls.password = s3cret2", "check tls.password");
    assertWrong(identity(CLIENT, encrypted(key)), "check tls.password");
    assertWrong(
        identity(CLIENT, pem(key).replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\n")),
        "openssl pkcs8 -topk8");
    assertWrong(
        "tls.certificate = " + file(CLIENT.pkcs12("s3cret")) + "\ntls.password = s3cret2",
        "the password is wrong; check tls.password");
  }

  private void assertWrong(String settings, String message) {
    assertThatThrownBy(() -> channel(443, HOST, settings))
        .isInstanceOf(DispatcherException.class)
        .message()
        .contains("test.properties", message)
        .doesNotContain("\n", "s3cret", "AgEA");
  }

  private SendResult send(TestProvider provider, String host, String settings) {
    try (HttpChannel channel = channel(provider.port(), host, settings)) {
      return channel.send(call());
    }
  }

  private HttpChannel channel(int port, String host, String settings) {
    return HttpChannelFixture.channel(
        directory,
        "url = https://%s:%d\n%s\nconnect-timeout-ms = 30000".formatted(host, port, settings),
        loopback(host));
  }

  private String trusting(TestCertificate authority) throws IOException {
    return "tls.ca = " + file(pem(authority.certificate())) + "\n";
  }

  private String identity(TestCertificate client, String key) throws IOException {
    return "tls.certificate = %s\ntls.key = %s\n"
        .formatted(file(pem(client.chain().toArray())), file(key));
  }

  private static String pkcs8(PrivateKey key) throws IOException {
    return pem(new JcaPKCS8Generator(key, null));
  }

  /** With the defaults of OpenSSL 3. */
  private static String encrypted(PrivateKey key) throws Exception {
    return pem(
        new JcaPKCS8Generator(
            key,
            new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_256_CBC)
                .setPRF(
                    new AlgorithmIdentifier(
                        PKCSObjectIdentifiers.id_hmacWithSHA256, DERNull.INSTANCE))
                .setProvider(new BouncyCastleProvider())
                .setPassword("s3cret".toCharArray())
                .build()));
  }

  private Path file(String text) throws IOException {
    return file(text.getBytes(UTF_8));
  }

  private Path file(byte[] bytes) throws IOException {
    return Files.write(Files.createTempFile(directory, "tls", ""), bytes);
  }
}
