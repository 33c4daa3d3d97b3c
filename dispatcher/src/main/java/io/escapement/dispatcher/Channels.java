package io.escapement.dispatcher;

import io.escapement.api.Channel;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Contract;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The external channels that this process can call. */
public final class Channels implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Channels.class);

  private final Map<String, Channel> byName = new TreeMap<>();

  /**
   * Uses exactly the given channels.
   *
   * @throws DispatcherException if two have the same name
   */
  public Channels(Collection<? extends Channel> channels) {
    for (Channel channel : channels) {
      if (byName.put(channel.name(), channel) != null) {
        throw new DispatcherException(
            "channel '" + channel.name() + "' is configured twice; remove one");
      }
    }
  }

  public Set<String> names() {
    return Set.copyOf(byName.keySet());
  }

  Channel get(String name) {
    Channel channel = byName.get(name);
    if (channel == null) {
      throw new IllegalStateException("claimed a task of the unknown channel '" + name + "'");
    }
    return channel;
  }

  /**
   * Checks the channels against their definitions in the ledger. One that is not defined yet causes
   * a warning only: its tasks are claimed as soon as it is.
   *
   * @throws DispatcherException if a channel can't keep its contract; with one line for each
   */
  void requireContracts(Collection<ChannelDefinition> definitions) {
    Map<String, ChannelDefinition> defined =
        definitions.stream()
            .collect(Collectors.toMap(ChannelDefinition::name, Function.identity()));
    Set<String> wrong = new TreeSet<>();
    for (Channel channel : byName.values()) {
      String name = channel.name();
      ChannelDefinition definition = defined.get(name);
      if (definition == null) {
        LOG.warn(
            "channel '{}' is not defined in the ledger; declare what its provider promises: select"
                + " escapement.define_channel('{}', 'IDEMPOTENT' | 'QUERYABLE' | 'OPAQUE',"
                + " interval '10 seconds', ...); or in Spring, set escapement.channels.{}.contract",
            name,
            name,
            name);
      } else if (definition.contract() == Contract.TRANSACTIONAL) {
        wrong.add(
            "channel '%s' is TRANSACTIONAL in the ledger, so handlers serve it; rename this one"
                .formatted(name));
      } else if (definition.contract() == Contract.QUERYABLE && !channel.canQuery()) {
        wrong.add(
            ("channel '%s' is QUERYABLE in the ledger but does not support queries; set query.url,"
                    + " add an @OnQuery method, or define it with another contract")
                .formatted(name));
      }
    }
    if (!wrong.isEmpty()) {
      throw new DispatcherException(String.join(System.lineSeparator(), wrong));
    }
  }

  @Override
  public void close() {
    for (Channel channel : byName.values()) {
      try {
        channel.close();
      } catch (RuntimeException e) {
        LOG.warn("channel {} failed to close: {}", channel.name(), e.getMessage());
      }
    }
  }
}
