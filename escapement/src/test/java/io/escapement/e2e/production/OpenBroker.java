package io.escapement.e2e.production;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.ScratchDirectory;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.common.acl.AclBinding;
import org.jspecify.annotations.Nullable;

/** One broker in this JVM, which lets everybody do everything. */
final class OpenBroker implements KafkaServers, AutoCloseable {

  private final Path directory = ScratchDirectory.create("kafka").deleteAtExit();
  private final int port = TestPorts.free();
  private @Nullable EmbeddedBroker broker;

  /** Until then, nobody listens at its address. */
  void start() {
    broker = EmbeddedBroker.start(directory, port);
  }

  void restart() {
    close();
    start();
  }

  @Override
  public String bootstrapServers() {
    return "127.0.0.1:" + port;
  }

  @Override
  public Map<String, Object> client(String user) {
    return Map.of("bootstrap.servers", bootstrapServers());
  }

  @Override
  public void admit(Collection<String> users, Collection<AclBinding> acls) {}

  @Override
  public void close() {
    if (broker != null) {
      broker.close();
    }
  }
}
