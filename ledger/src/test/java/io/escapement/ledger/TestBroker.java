package io.escapement.ledger;

import io.escapement.embedded.EmbeddedBroker;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One broker that all tests of a JVM share; it ends with the JVM. */
public final class TestBroker {

  private TestBroker() {}

  /** What clients put into {@code bootstrap.servers}. */
  public static String bootstrapServers() {
    return Server.INSTANCE.bootstrapServers();
  }

  /** The files with a topic's records. */
  public static List<Path> segments(String topic) {
    File logs = Server.DIRECTORY.path().resolve("log").toFile();
    return Stream.of(logs.listFiles((in, name) -> name.matches(Pattern.quote(topic) + "-\\d+")))
        .flatMap(partition -> Stream.of(partition.listFiles((in, name) -> name.endsWith(".log"))))
        .map(File::toPath)
        .toList();
  }

  /** Started by the first test that needs it. */
  private static final class Server {
    static final ScratchDirectory DIRECTORY = ScratchDirectory.create("kafka");
    static final EmbeddedBroker INSTANCE = start();

    private static EmbeddedBroker start() {

      // A killed member of a group is missed at once if a test wants it.
      Map<String, String> settings = Map.of("group.min.session.timeout.ms", "500");
      return DIRECTORY.deleteAtExitAfter(EmbeddedBroker.start(DIRECTORY.path(), 0, settings));
    }
  }
}
