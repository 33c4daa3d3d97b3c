package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedBroker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/** A broker that loses transaction markers and denies requests when a test says so. */
public final class DamagedBroker implements AutoCloseable {

  /** In a record batch: base offset, length, leader epoch, magic, checksum, attributes. */
  private static final int LENGTH_AT = 8;

  private static final int ATTRIBUTES_AT = 21;
  private static final int CONTROL = 0x20;

  private static final List<BiPredicate<AuthorizableRequestContext, Action>> DENIALS =
      new CopyOnWriteArrayList<>();

  private final Path directory;
  private EmbeddedBroker broker;

  public DamagedBroker(Path directory) {
    this.directory = directory;
    this.broker = start(0, Map.of());
  }

  private EmbeddedBroker start(int port, Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("authorizer.class.name", Denials.class.getName());
    return EmbeddedBroker.start(directory, port, all);
  }

  public String bootstrapServers() {
    return broker.bootstrapServers();
  }

  /** Restarts with additional settings. */
  public void restart(Map<String, String> settings) {
    broker.close();
    broker = start(broker.port(), settings);
  }

  /** Restarts with the default settings, and without the marker at the end of these partitions. */
  public void restartWithoutLastMarkers(List<TopicPartition> partitions) throws IOException {
    broker.close();
    for (TopicPartition partition : partitions) {
      cutLastMarker(directory.resolve("log").resolve(partition.toString()));
    }
    broker = start(broker.port(), Map.of());
  }

  private static void cutLastMarker(Path partition) throws IOException {
    Path segment = partition.resolve("0".repeat(20) + ".log");
    ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(segment));
    int last = 0;
    for (int at = 0; at < log.limit(); at += LENGTH_AT + 4 + log.getInt(at + LENGTH_AT)) {
      last = at;
    }
    assertThat(log.getShort(last + ATTRIBUTES_AT) & CONTROL).as("%s", partition).isNotZero();
    Files.write(segment, Arrays.copyOf(log.array(), last));
    // The broker builds these again from the log.
    try (Stream<Path> files = Files.list(partition)) {
      for (Path file : files.filter(f -> f.toString().matches(".*(snapshot|index)")).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Denies matching requests until the result is run. */
  public Runnable deny(BiPredicate<AuthorizableRequestContext, Action> denial) {
    DENIALS.add(denial);
    return () -> DENIALS.remove(denial);
  }

  public static boolean is(AuthorizableRequestContext request, ApiKeys type) {
    return request.requestType() == type.id;
  }

  @Override
  public void close() {
    broker.close();
    DENIALS.clear();
  }

  /** Public, because the broker creates it. */
  public static final class Denials extends StandardAuthorizer {
    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext request, List<Action> actions) {
      return actions.stream()
          .map(action -> DENIALS.stream().anyMatch(denial -> denial.test(request, action)))
          .map(denied -> denied ? AuthorizationResult.DENIED : AuthorizationResult.ALLOWED)
          .toList();
    }
  }
}
