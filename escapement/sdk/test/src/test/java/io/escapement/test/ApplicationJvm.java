package io.escapement.test;

import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Request;
import io.escapement.embedded.JavaProcess;
import java.util.stream.Stream;

/** The JVM of an application's tests. It sends one request, ends the test and waits for a line. */
record ApplicationJvm(
    JavaProcess process, String receipt, String jdbcUrl, String kafka, String prefix)
    implements AutoCloseable {

  static ApplicationJvm start(String... properties) {
    JavaProcess process = launch(properties);
    String[] result = process.awaitLine(line -> line.startsWith("result ")).split(" ", -1);
    return new ApplicationJvm(process, result[1], result[2], result[3], result[4]);
  }

  static JavaProcess launch(String... properties) {
    Stream<String> settings = Stream.of(properties).map(one -> "-Descapement-test." + one);
    return JavaProcess.of(ApplicationJvm.class)
        .moreOptions(settings.toArray(String[]::new))
        .start();
  }

  @Override
  public void close() {
    process.close();
  }

  public static void main(String[] arguments) throws Exception {
    EscapementExtension kit = EscapementExtension.withSql("/setup.sql");
    ClientConfig config =
        ClientConfig.of(kit.bootstrapServers()).withPrefix(kit.topicsPrefix()).withTenant("north");
    String receipt;
    try (EscapementClient client = EscapementClient.create(config)) {
      receipt = client.submit(Request.of("kit.test")).join().getClass().getSimpleName();
    }
    kit.afterEach(null);
    System.out.println(
        String.join(
            " ", "result", receipt, kit.jdbcUrl(), kit.bootstrapServers(), kit.topicsPrefix()));
    System.in.read();
    System.exit(0);
  }
}
