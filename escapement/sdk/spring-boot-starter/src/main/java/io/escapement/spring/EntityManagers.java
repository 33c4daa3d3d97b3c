package io.escapement.spring;

import jakarta.persistence.EntityManager;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The entity managers that are bound to this thread. With {@code open-in-view}, a request has one
 * outside of transactions, and Hibernate keeps its connection until the request ends.
 *
 * <p>Hibernate is called by reflection, so that any version, another provider or no JPA will do.
 */
final class EntityManagers {

  private static final boolean JPA =
      isPresent("org.springframework.orm.jpa.EntityManagerHolder")
          && isPresent("jakarta.persistence.EntityManager");

  private EntityManagers() {}

  /** Detaches all entities, unless their provider has work left for the commit. */
  static void detachEntities() {
    if (JPA) {
      Bound.detachEntities();
    }
  }

  /**
   * A connection of a pool that an entity manager holds outside of a transaction; null if none.
   * Those of a multi-tenant provider may lead to other databases, so they are released instead.
   */
  static @Nullable Connection idleConnection(DataSource pool) {
    for (Object session : idleSessions(pool)) {
      if (Boolean.TRUE.equals(
          call(
              session, "getSessionFactory", "getSessionFactoryOptions", "isMultiTenancyEnabled"))) {
        release(session);
      } else if (call(connectionOf(session), "getPhysicalConnection") instanceof Connection held) {
        return held;
      }
    }
    return null;
  }

  /** Returns such connections to the pool. Hibernate takes another when it needs one. */
  static void releaseIdleConnections(DataSource pool) {
    idleSessions(pool).forEach(EntityManagers::release);
  }

  private static List<Object> idleSessions(DataSource pool) {
    return JPA ? Bound.idleSessions(pool) : List.of();
  }

  private static void release(Object session) {
    var _ = call(connectionOf(session), "manualDisconnect");
  }

  private static @Nullable Object connectionOf(Object session) {
    return call(session, "getJdbcCoordinator", "getLogicalConnection");
  }

  /** Calls each method on the result of the one before. Returns null if one is missing. */
  private static @Nullable Object call(@Nullable Object first, String... names) {
    Object target = first;
    for (String name : names) {
      Method method = target == null ? null : ReflectionUtils.findMethod(target.getClass(), name);
      if (method == null) {
        return null;
      }
      ReflectionUtils.makeAccessible(method);
      target = ReflectionUtils.invokeMethod(method, target);
    }
    return target;
  }

  private static boolean isPresent(String name) {
    return ClassUtils.isPresent(name, EntityManagers.class.getClassLoader());
  }

  /** Loaded only if the application has JPA. */
  private static final class Bound {
    static void detachEntities() {
      for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
        if (resource instanceof EntityManagerHolder holder
            && !hasWorkAtCommit(holder.getEntityManager().getDelegate())) {
          holder.getEntityManager().clear();
        }
      }
    }

    /**
     * Hibernate applies optimistic lock modes at the commit, and skips detached entities. JPA can't
     * tell of such work, so other providers are assumed to have some.
     */
    private static boolean hasWorkAtCommit(Object session) {
      return !Boolean.FALSE.equals(call(session, "getActionQueue", "hasBeforeTransactionActions"));
    }

    static List<Object> idleSessions(DataSource pool) {
      List<Object> idle = new ArrayList<>();
      TransactionSynchronizationManager.getResourceMap()
          .forEach(
              (key, resource) -> {
                if (key instanceof EntityManagerFactoryInfo factory
                    && pool.equals(factory.getDataSource())
                    && resource instanceof EntityManagerHolder holder
                    && isIdle(holder.getEntityManager())) {
                  idle.add(holder.getEntityManager().getDelegate());
                }
              });
      return idle;
    }

    private static boolean isIdle(EntityManager manager) {
      return manager.isOpen()
          && Boolean.TRUE.equals(call(connectionOf(manager.getDelegate()), "isPhysicallyConnected"))
          && !manager.getTransaction().isActive();
    }
  }
}
