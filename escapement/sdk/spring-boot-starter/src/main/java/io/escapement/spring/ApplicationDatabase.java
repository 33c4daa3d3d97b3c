package io.escapement.spring;

import io.escapement.boot.ApplicationPool;
import io.escapement.config.ConfigException;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;

/**
 * The transaction manager that tasks join, and its DataSource.
 *
 * @param isDefault whether {@code @Transactional} uses this manager unless it names one
 */
record ApplicationDatabase(
    String managerName, PlatformTransactionManager manager, DataSource source, boolean isDefault) {

  static final String PROPERTY = "escapement.tasks.transaction-manager";

  /** The manager that the property names; else the default one, or the only one with JDBC. */
  static ApplicationDatabase of(ApplicationContext context) {
    TransactionManagementConfigurer configurer =
        context.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
    TransactionManager usual =
        configurer == null
            ? context.getBeanProvider(TransactionManager.class).getIfUnique()
            : configurer.annotationDrivenTransactionManager();
    Map<String, ApplicationDatabase> all = new TreeMap<>();
    BeanFactoryUtils.beansOfTypeIncludingAncestors(context, PlatformTransactionManager.class)
        .forEach(
            (name, manager) -> {
              DataSource source = sourceOf(manager);
              if (source != null) {
                all.put(
                    name, new ApplicationDatabase(name, manager, source, manager.equals(usual)));
              }
            });
    if (all.isEmpty()) {
      throw new ConfigException(
          "@OnTask and Tasks need a JpaTransactionManager or JdbcTransactionManager; add"
              + " spring-boot-starter-data-jpa or spring-boot-starter-jdbc, and set"
              + " spring.datasource.url to the ledger's database");
    }
    String named = context.getEnvironment().getProperty(PROPERTY, "");
    return all.values().stream()
        .filter(
            one ->
                named.isEmpty()
                    ? one.isDefault() || all.size() == 1
                    : one.managerName().equals(named))
        .findFirst()
        .orElseThrow(
            () ->
                new ConfigException(
                    "%s is %s; set it to the manager of the ledger's database, one of %s"
                        .formatted(
                            PROPERTY,
                            named.isEmpty() ? "not set" : "'" + named + "'",
                            all.keySet())));
  }

  /** The managers for JDBC, JPA and Hibernate have this property, but no common type. */
  private static @Nullable DataSource sourceOf(PlatformTransactionManager manager) {
    BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(manager);
    return bean.isReadableProperty("dataSource")
            && bean.getPropertyValue("dataSource") instanceof DataSource source
        ? source
        : null;
  }

  /** Begins to note when the manager's transactions end. */
  ApplicationDatabase watched() {
    EndedTransactions.listen(manager, new EndedTransactions(source));
    return this;
  }

  /** A connection outside of the thread's transaction. Pools restore its mode when it returns. */
  Connection withAutoCommit() throws SQLException {
    Connection connection = source.getConnection();
    try {
      connection.setAutoCommit(true);
      return connection;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Checks that tasks can be completed in this manager's transactions.
   *
   * @throws ConfigException if its database has another ledger or none, or its login lacks the role
   * @throws LedgerException if a database can't be reached
   */
  void requireLedger(UUID expected) {
    try (Connection connection = source.getConnection()) {
      if (!expected.equals(ledgerId(connection))) {
        throw new ConfigException(
            ("the DataSource of the transaction manager '%s' is not the ledger's database, so"
                    + " @OnTask can't commit writes with their task; give spring.datasource.url and"
                    + " escapement.ledger.url the same database, or set %s")
                .formatted(managerName, PROPERTY));
      }
    } catch (SQLException e) {
      if ("42501".equals(e.getSQLState())) {
        throw new ConfigException(
            ("the login of the transaction manager '%s' can't complete tasks; an administrator can"
                    + " allow it: select escapement.setup_application('LOGIN')")
                .formatted(managerName),
            e);
      }
      throw new LedgerException("the application's DataSource can't be used: " + Texts.oneLine(e));
    }
  }

  /** Returns null if the database has no ledger. */
  private static @Nullable UUID ledgerId(Connection connection) throws SQLException {
    if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
      return null;
    }
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      try (ResultSet row = statement.executeQuery("select to_regnamespace('escapement')")) {
        if (!row.next() || row.getString(1) == null) {
          return null;
        }
      }
      statement.execute("set local role escapement_dispatcher");
      try (ResultSet row = statement.executeQuery("select ledger_id from escapement.settings")) {
        return row.next() ? row.getObject(1, UUID.class) : null;
      }
    } catch (SQLException e) {
      // An empty schema of that name: the role or the view is missing.
      if ("22023".equals(e.getSQLState()) || "42P01".equals(e.getSQLState())) {
        return null;
      }
      throw e;
    } finally {
      connection.rollback();
    }
  }

  OptionalInt poolSize() {
    return ApplicationPool.of(source).size();
  }
}
