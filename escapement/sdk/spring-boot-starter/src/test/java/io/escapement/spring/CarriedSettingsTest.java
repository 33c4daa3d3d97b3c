package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.TestCertificates;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

/** What the starter takes from the application's own connections. None is opened here. */
class CarriedSettingsTest {
  private static final String URL = "jdbc:postgresql://db/shop";
  private static final String HIKARI = "spring.datasource.hikari.data-source-properties.";

  private ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  EscapementAutoConfiguration.class,
                  DataSourceAutoConfiguration.class,
                  KafkaAutoConfiguration.class))
          .withPropertyValues("spring.datasource.url=" + URL);

  @Test
  void theDriversSecuritySettingsCarryOverButNotItsTuning() {
    Config config =
        config(
            "spring.datasource.url=" + URL + "?sslrootcert=/url.pem",
            "spring.datasource.hikari.username=shop",
            "escapement.ledger.direct-url=jdbc:postgresql://direct/shop",
            HIKARI + "sslmode=verify-full",
            HIKARI + "sslrootcert=/pool.pem",
            HIKARI + "sslpassword=a&b %",
            HIKARI + "socketFactory=com.example.Tunnel",
            HIKARI + "tunnel.clientSecret=hidden",
            HIKARI + "socketTimeout=1");

    LedgerUrl url = LedgerUrl.of(config.ledger().url());
    assertThat(url.parameters())
        .isEqualTo(
            Map.of(
                "sslmode",
                "verify-full",
                "sslrootcert",
                "/url.pem",
                "sslpassword",
                "a&b %",
                "socketFactory",
                "com.example.Tunnel",
                "tunnel.clientSecret",
                "hidden"));
    assertThat(url.withoutSecrets() + config).doesNotContain("hidden", "sslpassword");
    assertThat(config.ledger().user()).isEqualTo("shop");
    assertThat(LedgerUrl.of(config.directLedger().url()).parameters())
        .containsAllEntriesOf(url.parameters());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tomcat.connection-properties=a=b; sslmode=verify-ca;",
        "tomcat.db-properties.sslmode=verify-ca",
        "dbcp2.connection-properties=sslmode=verify-ca",
        "oracleucp.connection-properties.sslmode=verify-ca"
      })
  void soDoThoseOfOtherPools(String property) {
    String otherPool =
        "spring.datasource.type=org.springframework.jdbc.datasource.SimpleDriverDataSource";
    assertThat(config(otherPool, "spring.datasource." + property).ledger().url())
        .contains("sslmode=verify-ca");
    assertThat(config("spring.datasource." + property).ledger().url()).isEqualTo(URL);
  }

  @Test
  void aDataSourceInCodeGivesItsSettingsOnlyToItsOwnServer() {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:postgresql://own/shop");
    pool.setUsername("own");
    pool.addDataSourceProperty("ssl", true);
    application =
        application.withBean(DataSource.class, () -> new LazyConnectionDataSourceProxy(pool));

    assertThat(config().values())
        .containsEntry("ledger.url", pool.getJdbcUrl() + "?ssl=true")
        .containsEntry("ledger.user", "own");
    assertThat(config("escapement.ledger.url=jdbc:postgresql://own:5432/ledger").ledger().url())
        .endsWith("/ledger?ssl=true");
    assertThat(config("escapement.ledger.url=" + URL).ledger().url()).isEqualTo(URL);
  }

  @ParameterizedTest
  @ValueSource(strings = {"spring.kafka.", "spring.kafka.consumer.", "spring.kafka.producer."})
  void kafkasTlsSettingsCarryOverOnlyToTheSameBrokers(String prefix) {
    application =
        application.withPropertyValues(
            prefix + "bootstrap-servers=SSL://one:1,SSL://two:2",
            prefix + "security.protocol=SSL",
            prefix + "ssl.trust-store-location=file:/trust.p12",
            prefix + "ssl.trust-store-password=secret",
            prefix + "properties.request.timeout.ms=1");
    Map<String, String> tls =
        Map.of(
            "security.protocol",
            "SSL",
            "ssl.truststore.location",
            "/trust.p12",
            "ssl.truststore.password",
            "secret");

    assertThat(config().kafkaClient())
        .containsAllEntriesOf(tls)
        .containsEntry("bootstrap.servers", "SSL://one:1,SSL://two:2")
        .doesNotContainKey("request.timeout.ms");
    assertThat(config("escapement.kafka.bootstrap-servers=two:2").kafkaClient())
        .containsAllEntriesOf(tls);
    assertThat(config("escapement.kafka.bootstrap-servers=other:1").kafkaClient().keySet())
        .doesNotContainAnyElementsOf(tls.keySet());
  }

  @Test
  void aConsumerOfAnotherClusterKeepsItsLogin() {
    assertThat(
            config(
                    "spring.kafka.bootstrap-servers=one:1",
                    "spring.kafka.consumer.bootstrap-servers=other:1",
                    "spring.kafka.consumer.security.protocol=SSL")
                .kafkaClient())
        .containsEntry("bootstrap.servers", "one:1")
        .doesNotContainKey("security.protocol");
  }

  @Test
  void anSslBundleBecomesStoresThatKafkaReadsUnlessItsKeyIsAmbiguous(@TempDir Path directory) {
    TestCertificates tls = TestCertificates.create(directory);
    String store = "spring.ssl.bundle.jks.kafka.keystore.";
    application =
        application
            .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
            .withPropertyValues(
                "spring.kafka.ssl.bundle=kafka",
                store + "location=file:" + tls.key().resolveSibling("keys.p12"),
                store + "password=temporary",
                "spring.ssl.bundle.jks.kafka.options.enabled-protocols=TLSv1.3");

    application.run(
        context ->
            assertThat(context)
                .getFailure()
                .hasMessageContainingAll("spring.kafka.ssl.bundle", "key.alias"));
    assertThat(config("escapement.kafka.ssl.keystore.location=own.p12").kafkaClient())
        .doesNotContainKeys("ssl.keystore.key", "ssl.keystore.type");

    Config config = config("spring.ssl.bundle.jks.kafka.key.alias=server");
    assertThat(config.toString()).doesNotContain("PRIVATE KEY");
    try (DefaultSslEngineFactory kafka = new DefaultSslEngineFactory()) {
      kafka.configure(new AdminClientConfig(config.kafkaClient()).values());
      assertThat(kafka.keystore()).isNotNull();
      assertThat(kafka.createClientSslEngine("one", 1, "https").getEnabledProtocols())
          .containsExactly("TLSv1.3");
    }
  }

  @Test
  void aJaasLoginCarriesOverWithItsQuotes() {
    String password = "a\"b\\c;";
    Config config =
        config(
            "spring.kafka.security.protocol=SASL_SSL",
            "spring.kafka.jaas.enabled=true",
            "spring.kafka.jaas.login-module=org.apache.kafka.common.security.plain.PlainLoginModule",
            "spring.kafka.jaas.options.password=" + password);

    assertThat(config.kafkaClient()).containsKey("sasl.jaas.config");
    JaasContext login =
        JaasContext.loadClientContext(
            Map.of("sasl.jaas.config", new Password(config.kafkaClient().get("sasl.jaas.config"))));
    assertThat(login.configurationEntries().getFirst().getOptions())
        .isEqualTo(Map.of("password", password));
  }

  @Test
  void namesAreReadAsSpringReadsThemAndThoseOfTheBuildAreIgnored() {
    application =
        application.withSystemProperties(
            "escapement.version=1", "escapement.ledger.connect-timeout=9s");
    Config config =
        config("escapement.ledger.connect.timeout=3s", "escapement.dispatcher.drainLimit=4s");

    assertThat(config.time(Key.LEDGER_CONNECT_TIMEOUT)).hasSeconds(3);
    assertThat(config.time(Key.DISPATCHER_DRAIN_LIMIT)).hasSeconds(4);
  }

  @Test
  void tlsIsNeverWeakenedAndDoesNotDependOnThePort() {
    Config behindPooler =
        config(
            HIKARI + "sslmode=disable",
            "escapement.ledger.direct-url=jdbc:postgresql://direct/shop");
    assertThat(behindPooler.directLedger().url()).doesNotContain("sslmode");
    assertThat(
            config(HIKARI + "sslmode=require", "escapement.ledger.url=" + URL + "?ssl=true")
                .ledger()
                .url())
        .doesNotContain("sslmode");
    assertThat(
            config(
                    "spring.kafka.security.protocol=PLAINTEXT",
                    "spring.kafka.consumer.security.protocol=SSL")
                .kafkaClient())
        .containsEntry("security.protocol", "SSL");

    application =
        application.withBean(
            DataSource.class,
            () ->
                new DriverManagerDataSource("jdbc:postgresql://DB:6432/shop?sslmode=verify-full"));
    assertThat(config("escapement.ledger.url=" + URL).ledger().url()).endsWith("verify-full");
  }

  @Test
  void anOwnStoreIsNotMixedWithThatOfTheApplication() {
    assertThat(
            config(
                    "spring.kafka.ssl.trust-store-type=PEM",
                    "spring.kafka.ssl.trust-store-certificates=text",
                    "spring.kafka.properties.ssl.truststore.password=shared",
                    "escapement.kafka.ssl.truststore.location=own.jks",
                    "escapement.kafka.config.providers.env.class=Provider")
                .kafkaClient())
        .containsKeys("ssl.truststore.password", "config.providers.env.class")
        .doesNotContainKeys("ssl.truststore.type", "ssl.truststore.certificates");
  }

  static class ConnectionsFromConfig {
    @Bean
    DataSource source(Config config) {
      return new DriverManagerDataSource(config.ledger().url());
    }

    @Bean
    ConsumerFactory<Object, Object> outcomes(Config config) {
      return new DefaultKafkaConsumerFactory<>(Map.copyOf(config.kafkaClient()));
    }
  }

  @Test
  void theApplicationsConnectionsMayBeMadeFromEscapementsSettings() {
    application = application.withUserConfiguration(ConnectionsFromConfig.class);
    assertThat(config("escapement.ledger.url=" + URL).ledger().url()).isEqualTo(URL);
  }

  private Config config(String... properties) {
    AtomicReference<Config> config = new AtomicReference<>();
    application
        .withPropertyValues(properties)
        .run(context -> config.set(context.getBean(Config.class)));
    return config.get();
  }
}
