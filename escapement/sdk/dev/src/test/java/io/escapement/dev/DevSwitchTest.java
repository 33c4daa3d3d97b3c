package io.escapement.dev;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The data directory is a file here, so a start fails at once and shows that it was tried. */
class DevSwitchTest {

  private static final String BUILD = "file:/shop/target/classes/";
  private static final String JAR = "jar:file:/app/shop.jar!/";

  private Path file;

  @SpringBootConfiguration(proxyBeanMethods = false)
  static class Application {}

  @BeforeEach
  void createFile(@TempDir Path scratch) throws IOException {
    file = Files.createFile(scratch.resolve("file"));
  }

  @ParameterizedTest
  @CsvSource({
    BUILD + ", true",
    "file:/shop/build/classes/java/main/, true",
    "file:/shop/build/classes/kotlin/main/, true",
    "file:/shop/out/production/shop/, true",
    "file:/shop/bin/main/, true",
    JAR + ", false",
    "jar:file:/shop/target/shop.jar!/BOOT-INF/classes/, false",
    "file:/workspace/BOOT-INF/classes/, false",
    "file:/app/classes/, false",
    "file:/tomcat/webapps/shop/WEB-INF/classes/, false"
  })
  void theServersStartOnlyForClassesInABuildDirectory(String classes, boolean expected) {
    assertThat(starts(from(classes))).isEqualTo(expected);
  }

  @Test
  void theSwitchStartsThemInAPackagedApplication() {
    assertThat(starts(from(JAR).withPropertyValues("escapement.dev.enabled=true"))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "escapement.dev.enabled=false",
        "spring.datasource.url=jdbc:postgresql:own",
        "spring.datasource.hikari.jdbcUrl=jdbc:postgresql:own",
        "spring.datasource.jndi-name=own",
        "escapement.ledger.url=jdbc:postgresql:own"
      })
  void theyDoNotStartWith(String property) {
    assertThat(starts(from(BUILD).withPropertyValues(property))).isFalse();
  }

  @Test
  void aSettingOfThePoolIsNoDatabase() {
    assertThat(starts(from(BUILD).withPropertyValues("escapement.ledger.pool=20"))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(classes = {DataSource.class, JdbcConnectionDetails.class})
  <T> void theyDoNotStartWithABeanOf(Class<T> type) {
    Object bean =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> method.invoke(this, arguments));
    assertThat(starts(from(BUILD).withBean(type, () -> type.cast(bean)))).isFalse();
  }

  @Test
  void theyDoNotStartInATest() {
    from(BUILD).run(context -> assertThat(context).hasNotFailed());
  }

  @ParameterizedTest
  @CsvSource({"Shop Front, shop_front", "escapement, app_escapement", "postgres, app_postgres"})
  void theLoginHasAPlainNameThatIsNotReserved(String application, String login) {
    assertThat(ApplicationLogin.nameFor(application)).isEqualTo(login);
  }

  private ApplicationContextRunner from(String classes) {
    ClassLoader loader =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          public URL getResource(String name) {
            try {
              return name.endsWith("$Application.class")
                  ? URI.create(classes + name).toURL()
                  : super.getResource(name);
            } catch (MalformedURLException e) {
              throw new IllegalArgumentException(e);
            }
          }
        };
    return new ApplicationContextRunner()
        .withClassLoader(loader)
        .withUserConfiguration(Application.class)
        .withConfiguration(AutoConfigurations.of(DevAutoConfiguration.class))
        .withPropertyValues("escapement.dev.directory=" + file);
  }

  /** In another thread, whose stack shows no test. */
  private static boolean starts(ApplicationContextRunner runner) {
    CompletableFuture<Boolean> tried = new CompletableFuture<>();
    CompletableFuture.runAsync(
            () ->
                runner.run(
                    context -> {
                      Throwable failure = context.getStartupFailure();
                      if (failure != null) {
                        assertThat(failure).hasMessageContaining("choose another directory");
                      }
                      tried.complete(failure != null);
                    }),
            work -> new Thread(work).start())
        .join();
    return tried.join();
  }
}
