package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * What editors know about the properties. To generate it: {@code mvn -pl
 * escapement/sdk/spring-boot-starter -am test -Dconfig.docs.write=true}.
 */
class ConfigurationMetadataTest {

  private static final Path FILE =
      Path.of("src/main/resources/META-INF/spring-configuration-metadata.json");

  private static final Set<Group> GROUPS =
      Set.of(Group.LEDGER, Group.KAFKA, Group.TOPICS, Group.DISPATCHER, Group.INGEST, Group.RELAY);

  private final ObjectMapper json = new ObjectMapper();
  private final ArrayNode properties = json.createArrayNode();

  @Test
  void editorsKnowEveryProperty() throws Exception {
    for (Key key : Key.values()) {
      if (GROUPS.contains(key.group())) {
        // See ApplicationServer.
        String value = key == Key.INGEST_COMMANDS ? "false" : key.defaultValue();
        add(key.key(), value, key.description().replace("`", ""));
      }
    }
    add(
        "server.enabled",
        "false",
        "Whether this process runs ingest and, with Kafka, the relay. It needs the dependency escapement-server.");
    add("client.tenant", "default", "Tenant of requests that name none.");
    add("dispatcher.enabled", "true", "Whether this process runs tasks.");
    add(
        "tasks.source",
        "",
        "Source of the tasks that Tasks schedules and finds. The default is a slash and spring.application.name.");
    add(
        "tasks.queue",
        "",
        "Queue of the kinds whose @TaskKind names none. The default is spring.application.name.");
    add(
        "tasks.mdc-keys",
        "",
        "MDC keys whose values pass from the caller of Tasks to the handler.");
    add("tasks.tenant", "default", "Tenant of the tasks that name none.");
    add(
        "tasks.transaction-manager",
        "",
        "Bean name of the transaction manager for @OnTask and Tasks. The default is the one that @Transactional uses, or the only one with a DataSource.");
    ObjectNode metadata = json.createObjectNode().set("properties", properties);
    String expected = json.writerWithDefaultPrettyPrinter().writeValueAsString(metadata) + "\n";
    if (Boolean.getBoolean("config.docs.write")) {
      Files.writeString(FILE, expected);
    }
    assertThat(FILE).hasContent(expected);
  }

  private void add(String name, String defaultValue, String description) {
    ObjectNode property = properties.addObject();
    property.put("name", "escapement." + name);
    property.put("type", "java.lang.String");
    property.put("description", description);
    if (!defaultValue.isEmpty()) {
      property.put("defaultValue", defaultValue);
    }
  }
}
