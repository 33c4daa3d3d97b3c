package io.escapement.dev;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Gives embedded servers to an application that has no database. It comes before the configurations
 * that define the default beans, so it sees only the application's own. The names are those of
 * Spring Boot 3.5 and 4.
 */
@AutoConfiguration(
    beforeName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.XADataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.XADataSourceAutoConfiguration",
      "io.escapement.spring.EscapementAutoConfiguration"
    })
@ConditionalOnMissingBean(
    type = {
      "javax.sql.DataSource",
      "org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails",
      "org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails",
      "io.escapement.config.Config"
    })
public final class DevAutoConfiguration {

  private DevAutoConfiguration() {}

  /** A post-processor, so that it runs before any bean reads the properties. */
  @Bean
  static BeanFactoryPostProcessor escapementDevServers(ConfigurableEnvironment environment) {
    return beans -> {
      if (DevSwitch.isOn(environment, beans)) {
        DevServers.connect(environment);
      }
    };
  }
}
