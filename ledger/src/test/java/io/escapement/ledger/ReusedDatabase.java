package io.escapement.ledger;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.sql.DataSource;

/**
 * A database that serves one test after the other, with sessions that have compiled its functions.
 */
final class ReusedDatabase {
  private static final Deque<ReusedDatabase> IDLE = new ConcurrentLinkedDeque<>();

  private final Deque<ReusedDatabase> home;
  private final TestLedger original = TestLedger.create();
  private final OwnerSession cleaner = new OwnerSession(original);
  private final Map<Role, LedgerPool> pools = new EnumMap<>(Role.class);

  final ReusedPools dispatcherPools = new ReusedPools();

  ReusedDatabase() {
    this(IDLE);
  }

  private ReusedDatabase(Deque<ReusedDatabase> home) {
    this.home = home;
    // Earlier tests' rows would start it during a later test, and change plans and rows' places.
    cleaner.disableAutovacuum();
    cleaner.run(TestLedger.script("reuse.sql"));
  }

  static ReusedDatabase take() {
    return takeFrom(IDLE);
  }

  /** For tests that keep their databases from others. {@link #giveBack} returns it there. */
  static ReusedDatabase takeFrom(Deque<ReusedDatabase> home) {
    ReusedDatabase idle = home.poll();
    return idle == null ? new ReusedDatabase(home) : idle;
  }

  TestLedger original() {
    return original;
  }

  /** All ledgers of a role share it, so closing one of them must not close it. */
  synchronized DataSource pool(Role role) {
    LedgerPool pool =
        pools.computeIfAbsent(
            role, key -> Connections.open(original.config(), role, original.meters()));
    InvocationHandler forward =
        (proxy, method, arguments) -> {
          try {
            return method.invoke(pool, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (DataSource)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {DataSource.class}, forward);
  }

  /** Returns false if it can't be made as good as new. */
  boolean reset() {
    try {
      return !cleaner.run("select reuse.reset() where reuse.is_intact()").isEmpty();
    } catch (IllegalStateException e) {
      if (cleaner.isEnded()) {
        return false;
      }
      throw e;
    }
  }

  void giveBack() {
    if (reset()) {
      home.push(this);
    } else {
      drop();
    }
  }

  synchronized void drop() {
    pools.values().forEach(LedgerPool::close);
    dispatcherPools.close();
    cleaner.close();
    original.drop();
  }
}
