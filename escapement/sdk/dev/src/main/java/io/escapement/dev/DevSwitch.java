package io.escapement.dev;

import java.net.URL;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Decides whether the development servers start. In doubt they don't. */
final class DevSwitch {

  private static final Log LOG = LogFactory.getLog(DevSwitch.class);
  private static final String ENABLED = "escapement.dev.enabled";

  private static final List<String> OWN_DATABASE =
      List.of(
          "escapement.ledger.url",
          "spring.datasource.url",
          "spring.datasource.jndi-name",
          "spring.datasource.hikari.jdbc-url",
          "spring.datasource.hikari.data-source-class-name",
          "spring.datasource.embedded-database-connection");

  /**
   * Where Maven, Gradle, IntelliJ and Eclipse put classes. Any directory would not do: container
   * images often hold an unpacked application.
   */
  private static final Pattern BUILD_OUTPUT =
      Pattern.compile(
          "file:.*/(target/classes|build/classes/[^/]+/main|out/production/[^/]+|bin/main)/");

  private static final List<String> TEST_FRAMEWORKS =
      List.of("org.junit.", "org.testng.", "org.springframework.test.");

  private DevSwitch() {}

  static boolean isOn(Environment environment, ConfigurableListableBeanFactory beans) {
    Binder properties = Binder.get(environment);
    Boolean enabled = properties.bind(ENABLED, Boolean.class).orElse(null);
    // Ahead-of-time processing prepares the beans during the build.
    if (Boolean.FALSE.equals(enabled)
        || Boolean.getBoolean("spring.aot.processing")
        || hasOwnDatabase(properties)) {
      return false;
    }
    if (enabled != null) {
      return true;
    }
    if (isTest()) {
      LOG.info("The development servers don't start in tests; use @EscapementTest");
      return false;
    }
    if (!runsFromBuildOutput(beans)) {
      LOG.warn(
          "The development servers don't start in a packaged application; set"
              + " spring.datasource.url, or "
              + ENABLED
              + "=true if this is not production");
      return false;
    }
    return true;
  }

  private static boolean hasOwnDatabase(Binder properties) {
    return OWN_DATABASE.stream().anyMatch(name -> properties.bind(name, String.class).isBound());
  }

  private static boolean isTest() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .map(StackWalker.StackFrame::getClassName)
                    .anyMatch(name -> TEST_FRAMEWORKS.stream().anyMatch(name::startsWith)));
  }

  private static boolean runsFromBuildOutput(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanDefinitionNames()) {
      if (beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition bean
          && bean.getMetadata().isAnnotated(SpringBootConfiguration.class.getName())) {
        String file = bean.getMetadata().getClassName().replace('.', '/') + ".class";
        URL found = Objects.requireNonNull(beans.getBeanClassLoader()).getResource(file);
        return found != null && isBuildOutput(found.toString().replace(file, ""));
      }
    }
    return false;
  }

  private static boolean isBuildOutput(String classPathEntry) {
    return BUILD_OUTPUT.matcher(classPathEntry).matches();
  }
}
