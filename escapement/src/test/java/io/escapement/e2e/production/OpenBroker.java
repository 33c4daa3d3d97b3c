package io.escapement.e2e.production;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.ledger.ScratchDirectory;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.common.acl.AclBinding;

/** One broker in this JVM, which lets everybody do everything. */
final class OpenBroker implements KafkaServers, AutoCloseable {

  private final Path directory = ScratchDirectory.create("kafka").deleteAtExit();
  private EmbeddedBroker broker = EmbeddedBroker.start(directory, 0);

  void restart() {
    broker.close();
    broker = EmbeddedBroker.start(directory, broker.port());
  }

  @Override
  public String bootstrapServers() {
    return broker.bootstrapServers();
  }

  @Override
  public Map<String, Object> client(String user) {
    return Map.of("bootstrap.servers", bootstrapServers());
  }

  @Override
  public void admit(Collection<String> users, Collection<AclBinding> acls) {}

  @Override
  public void close() {
    broker.close();
  }
}
