package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.w3c.dom.Node;

/** The client's packaged jar, which has its own copies of jackson-core and the event reader. */
class ClientJarEndToEndTest {

  /** A copy of the pom that is installed. */
  private static final String POM = "META-INF/maven/io.escapement/escapement-client/pom.xml";

  @TempDir private Path scratch;

  @Test
  void nothingInItClashesWithAnotherJar() throws IOException {
    try (JarFile jar = clientJar()) {
      List<String> files =
          jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName).toList();
      assertThat(files)
          .contains(
              "io/escapement/shaded/jackson/JsonParser.class",
              "io/escapement/shaded/event/JsonEvent.class",
              "io/escapement/shaded/errors/KafkaErrors.class",
              "META-INF/LICENSE",
              "META-INF/FastDoubleParser-LICENSE")
          .allMatch(
              name ->
                  name.matches("io/escapement/(client|shaded)/.*\\.class")
                      || name.matches("META-INF/(MANIFEST.MF|NOTICE|[\\w-]*LICENSE)")
                      || name.startsWith("META-INF/maven/io.escapement/escapement-client/"));
      assertThat(jar.getInputStream(jar.getEntry("META-INF/NOTICE")))
          .asString(UTF_8)
          .contains("Jackson");
    }
  }

  @Test
  void itsPomGivesUsersOnlyKafkaClients() throws Exception {
    try (JarFile jar = clientJar()) {
      Document pom =
          DocumentBuilderFactory.newDefaultInstance()
              .newDocumentBuilder()
              .parse(jar.getInputStream(jar.getEntry(POM)));
      XPathNodes dependencies =
          XPathFactory.newDefaultInstance()
              .newXPath()
              .evaluateExpression(
                  "/project/dependencies/*[not(scope = 'test' or scope = 'provided')]/artifactId",
                  pom,
                  XPathNodes.class);
      assertThat(dependencies).extracting(Node::getTextContent).containsExactly("kafka-clients");
    }
  }

  @Test
  void aProgramWithOnlyKafkaClientsAndASmallHeapIsToldTheLimits() throws IOException {
    try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        var program = new ClientProcess(scratch, "127.0.0.1:" + silent.getLocalPort(), "none")) {
      assertThat(program.submit("{\"data\":" + "[".repeat(5_000)))
          .contains("value: JSON nested deeper than 1000 levels");
      // The heap has no room for a copy.
      assertThat(program.submit("40000000"))
          .contains("oversize", "value: 40000000 bytes, the limit is 10485760 bytes");
    }
  }

  @Test
  void bothDistributionsHaveTheOriginalsBesideIt() throws IOException {
    for (Distribution one : List.of(Distribution.slim(scratch), Distribution.full(scratch))) {
      assertThat(ClientProcess.jar(one, "app", "escapement-formats")).isNotEmptyFile();
      assertThat(ClientProcess.jar(one, "lib", "jackson-core")).isNotEmptyFile();
    }
  }

  private JarFile clientJar() throws IOException {
    return new JarFile(
        ClientProcess.jar(Distribution.slim(scratch), "app", "escapement-client").toFile());
  }
}
