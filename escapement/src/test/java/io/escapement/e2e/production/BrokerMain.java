package io.escapement.e2e.production;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.storage.Formatter;
import org.slf4j.LoggerFactory;

/** A Kafka broker that logs what it denies. Arguments: its settings file and the cluster's id. */
final class BrokerMain {

  static final String STARTED = "the broker has started";

  private BrokerMain() {}

  public static void main(String[] arguments) throws Exception {
    ((Logger) LoggerFactory.getLogger("kafka.authorizer.logger")).setLevel(Level.INFO);
    Properties settings = Utils.loadProps(arguments[0]);
    String log = settings.getProperty("log.dirs");
    if (!Files.exists(Path.of(log))) {
      new Formatter()
          .setClusterId(arguments[1])
          .setNodeId(Integer.parseInt(settings.getProperty("node.id")))
          .setControllerListenerName("CONTROLLER")
          .setMetadataLogDirectory(log)
          .addDirectory(log)
          .run();
    }
    KafkaRaftServer server =
        new KafkaRaftServer(KafkaConfig.fromProps(settings, false), Time.SYSTEM);
    server.startup();
    System.out.println(STARTED);
    server.awaitShutdown();
  }
}
