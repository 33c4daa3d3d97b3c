package io.escapement.spring;

import io.escapement.api.Channel;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Contract;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.ChannelDeclarations;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.spring.MethodChannel.KindMethod;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.TaskException;
import io.escapement.tasks.TaskKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/** The channels that an application describes with {@link OnSend} methods and with properties. */
final class ApplicationChannels {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationChannels.class);

  private final ConfigurableApplicationContext context;
  private final Supplier<JdbcTasks> tasks;
  private final ChannelProperties properties;
  private final List<ChannelMethod> sends;
  private final List<ChannelMethod> queries;
  private final Map<String, ChannelDefinition> definitions = new TreeMap<>();

  /** Keeps the dispatcher's first start from logging the same differences again. */
  private final AtomicBoolean justDeclared = new AtomicBoolean();

  /** Checks the methods and properties, and creates no bean. */
  ApplicationChannels(
      ConfigurableApplicationContext context, Supplier<JdbcTasks> tasks, List<BeanMethod> methods) {
    this.context = context;
    this.tasks = tasks;
    this.properties = new ChannelProperties(context.getEnvironment());
    this.sends = ChannelMethod.among(methods, OnSend.class);
    this.queries = ChannelMethod.among(methods, OnQuery.class);
    sends.forEach(this::define);
    for (String name : properties.declared()) {
      definitions.computeIfAbsent(name, absent -> properties.definition(name, null));
    }
    for (ChannelMethod query : queries) {
      ChannelDefinition channel = definitions.get(query.channel());
      if (count(sends, query.payload()) == 0
          || channel == null
          || channel.contract() != Contract.QUERYABLE) {
        throw query
            .source()
            .refusal(
                "it would never be called; give its record a method with @OnSend(contract = QUERYABLE), or remove it");
      }
    }
  }

  private void define(ChannelMethod send) {
    String name = send.channel();
    BeanMethod method = send.source();
    if (!properties.httpKeys(name).isEmpty()) {
      throw method.refusal(
          "%s.%s has the keys %s; remove them: the channel of a method takes only contract, timeout, settle and key-retention"
              .formatted(ChannelProperties.PREFIX, name, properties.httpKeys(name)));
    }
    ChannelDefinition definition = properties.definition(name, method);
    ChannelDefinition other = definitions.put(name, definition);
    if (other != null && !other.equals(definition)) {
      throw method.refusal(
          "another method gives the channel "
              + name
              + " another contract or other times; make them the same");
    }
    if (definition.contract() == Contract.QUERYABLE && count(queries, send.payload()) != 1) {
      throw method.refusal(
          "its contract is QUERYABLE; give its record exactly one @OnQuery method");
    }
  }

  private static long count(List<ChannelMethod> methods, Class<?> payload) {
    return methods.stream().filter(method -> method.payload() == payload).count();
  }

  List<ChannelMethod> sends() {
    return sends;
  }

  /** The records that name a channel: those of the application's packages and of its methods. */
  List<Class<? extends Record>> records() {
    List<Class<? extends Record>> records = scanRecords();
    sends.forEach(method -> records.add(method.payload()));
    return records;
  }

  private List<Class<? extends Record>> scanRecords() {
    List<Class<? extends Record>> records = new ArrayList<>();
    if (AutoConfigurationPackages.has(context.getBeanFactory())) {
      ClassPathScanningCandidateComponentProvider scanner =
          new ClassPathScanningCandidateComponentProvider(false, context.getEnvironment());
      scanner.setResourceLoader(context);
      scanner.addIncludeFilter(new AnnotationTypeFilter(TaskKind.class, false));
      for (String root : AutoConfigurationPackages.get(context.getBeanFactory())) {
        for (BeanDefinition one : scanner.findCandidateComponents(root)) {
          Class<?> type =
              ClassUtils.resolveClassName(
                  String.valueOf(one.getBeanClassName()), context.getClassLoader());
          if (type.isRecord() && namesChannel(type)) {
            records.add(type.asSubclass(Record.class));
          }
        }
      }
    }
    return records;
  }

  static boolean namesChannel(Class<?> type) {
    TaskKind kind = type.getAnnotation(TaskKind.class);
    return kind != null && !kind.channel().isEmpty();
  }

  /** All channels for one start of the dispatcher, which closes them. */
  List<Channel> open(Config config, List<Channel> beans) {
    List<Channel> all = new ArrayList<>();
    beans.forEach(bean -> all.add(new BeanChannel(bean)));
    for (String name : sends.stream().map(ChannelMethod::channel).distinct().toList()) {
      all.add(new MethodChannel(name, byKind(sends, name), byKind(queries, name)));
    }
    all.addAll(properties.openHttp());
    for (String name : definitions.keySet()) {
      if (config.text(Key.DISPATCHER_CHANNELS).isEmpty()
          && all.stream().map(Channel::name).noneMatch(name::equals)) {
        LOG.warn(
            "channel {} has a contract, but this process can't call it; unless another does, set"
                + " {}.{}.url or add an @OnSend method",
            name,
            ChannelProperties.PREFIX,
            name);
      }
    }
    return all;
  }

  private Map<String, KindMethod> byKind(List<ChannelMethod> methods, String channel) {
    Map<String, KindMethod> byKind = new HashMap<>();
    for (ChannelMethod method : methods) {
      if (method.channel().equals(channel)) {
        DeclaredKind<?> kind = tasks.get().kind(method.payload());
        Object bean = context.getBean(method.source().beanName());
        KindMethod call = new KindMethod(kind, method.source().on(bean), method.takesCall());
        byKind.put(kind.name(), call);
        kind.formerNames().forEach(former -> byKind.putIfAbsent(former, call));
      }
    }
    return byKind;
  }

  boolean declaresAny() {
    return !definitions.isEmpty();
  }

  /** Declares all channels, and returns the names of those that must be tried again. */
  Set<String> declareAtStart(Connection connection) {
    Set<String> failed = new HashSet<>();
    for (String name : definitions.keySet()) {
      try {
        declare(name, connection);
      } catch (TaskException e) {
        LOG.warn("{}", e.getMessage());
        failed.add(name);
      }
    }
    justDeclared.set(failed.isEmpty());
    return failed;
  }

  /** Declares all channels with the login of a dispatcher that is about to start. */
  void declareForDispatcher(DispatchLedger ledger) {
    if (declaresAny() && !justDeclared.getAndSet(false)) {
      ledger.declare(
          connection -> {
            definitions.keySet().forEach(name -> declare(name, connection));
            return true;
          });
    }
  }

  /**
   * Does nothing if the application gives the channel no contract.
   *
   * @throws ConfigException if the code must change, as for a changed contract
   * @throws TaskException if the ledger fails, or the login lacks a right
   */
  void declare(String name, Connection connection) {
    ChannelDefinition definition = definitions.get(name);
    if (definition == null) {
      return;
    }
    try {
      ChannelDeclarations.declare(connection, tasks.get().source(), definition);
    } catch (SQLException e) {
      String line = "can't declare '" + name + "': " + ApplicationCalls.explain(e);
      throw ChannelDeclarations.isInvalid(e)
          ? new ConfigException(line, e)
          : new TaskException(line, e);
    }
  }
}
