package io.escapement.compat;

import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows a part's statistics under its deprecated JMX name. Each attribute is the record component
 * of the same name.
 */
public final class JmxBean implements AutoCloseable {

  public interface DispatcherMXBean {

    String getState();

    int getSlots();

    int getTimers();

    int getReady();

    int getThrottled();

    int getInHand();

    long getClaimed();

    long getDone();

    long getRetried();

    long getEnded();

    long getLate();

    long getNotDue();

    long getLeasesLost();

    int getStuckHandlers();

    int getOverdueCalls();

    List<String> getOutages();

    double getClockErrorMillis();

    List<String> getNoHandler();

    Map<String, String> getTroubles();
  }

  public interface IngestMXBean {

    String getState();

    String getLastError();

    Map<String, Long> getDecisions();

    long getBatches();

    long getFences();

    long getFailures();

    long getIsolatedRecords();

    int getPartitions();

    int getWaitingPartitions();

    Map<String, String> getHeldPartitions();

    Map<String, String> getStoppedPartitions();
  }

  public interface RelayMXBean {

    String getRole();

    long getTakeOvers();

    long getEvents();

    long getLagBytes();

    double getLagSeconds();

    @Nullable String getPosition();

    @Nullable String getLastError();
  }

  private static final Logger LOG = LoggerFactory.getLogger(JmxBean.class);

  private final @Nullable ObjectName name;

  private JmxBean(@Nullable ObjectName name) {
    this.name = name;
  }

  public static JmxBean dispatcher(String prefix, Supplier<? extends Record> stats) {
    return register("Dispatcher,name=" + ObjectName.quote(prefix), DispatcherMXBean.class, stats);
  }

  public static JmxBean ingest(String group, Supplier<? extends Record> health) {
    return register("Ingest,name=" + ObjectName.quote(group), IngestMXBean.class, health);
  }

  public static JmxBean relay(String slot, Supplier<? extends Record> health) {
    return register("Relay,name=" + slot, RelayMXBean.class, health);
  }

  private static <T> JmxBean register(
      String type, Class<T> attributes, Supplier<? extends Record> source) {
    Object bean =
        Proxy.newProxyInstance(
            attributes.getClassLoader(),
            new Class<?>[] {attributes},
            (proxy, method, arguments) ->
                method.getDeclaringClass() == Object.class
                    ? method.invoke(source, arguments)
                    : read(source.get(), method.getName().substring("get".length())));
    try {
      ObjectName name = new ObjectName("io.escapement:type=" + type);
      ManagementFactory.getPlatformMBeanServer()
          .registerMBean(new StandardMBean(attributes.cast(bean), attributes, true), name);
      return new JmxBean(name);
    } catch (JMException e) {
      LOG.warn("JMX does not show {}: {}", type, e.toString());
      return new JmxBean(null);
    }
  }

  private static @Nullable Object read(Record source, String attribute)
      throws ReflectiveOperationException {
    String component = Character.toLowerCase(attribute.charAt(0)) + attribute.substring(1);
    Object value = source.getClass().getMethod(component).invoke(source);
    if (attribute.equals("State") && String.valueOf(value).equals("WAITING")) {
      // Monitors that use JMX don't know this state.
      return "DEGRADED";
    }
    return value instanceof Enum<?> constant ? constant.name() : value;
  }

  @Override
  public void close() {
    if (name != null) {
      try {
        ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
      } catch (JMException e) {
        LOG.debug("{} is no longer registered", name, e);
      }
    }
  }
}
