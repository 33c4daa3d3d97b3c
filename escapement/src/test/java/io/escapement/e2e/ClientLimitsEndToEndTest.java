package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.event.EventLimits;
import io.escapement.ledger.AwaitDefaults;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client with large, deep and invalid events, and with receipts that it can't decode. */
@Tag("long")
@Order(5)
class ClientLimitsEndToEndTest {

  private static final String KIND = "test.work";

  /** Its topic allows the largest values. The shared topic has Kafka's default of 1 MiB. */
  private static final String LARGE = "large";

  @TempDir private static Path scratch;
  private static final List<AutoCloseable> STARTED = new ArrayList<>();
  private static TestServers servers;
  private static Pipeline pipeline;
  private static Admin admin;
  private static EscapementClient client;

  @BeforeAll
  static void startEverything() throws Exception {
    servers = TestServers.start();
    STARTED.add(servers);
    pipeline = Pipeline.createWithoutProcesses(servers, "limits", scratch);
    STARTED.add(pipeline);
    pipeline.execute(
        "select escapement.define_kind('%s'), escapement.set_limits(p_max_payload_bytes => %d)"
            .formatted(KIND, EventLimits.MAX_BYTES));
    admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrapServers()));
    STARTED.add(admin);
    NewTopic large =
        new NewTopic(pipeline.topics().tenantRequests(LARGE), 1, (short) 1)
            .configs(Map.of("max.message.bytes", "11000000"));
    admin.createTopics(List.of(large)).all().get();
    pipeline.startInThisJvm(Assembly::startRelay);
    pipeline.startInThisJvm(Assembly::startIngest);
    client = EscapementClient.create(config(Map.of()));
    STARTED.add(client);
  }

  @AfterAll
  static void stopEverything() throws Exception {
    CloseAll.of(STARTED.reversed().toArray(AutoCloseable[]::new));
  }

  @Test
  void theLargestRequestsGetThroughIfLedgerAndTopicAllowThem() {
    ClientConfig config = config(Map.of()).withTenant(LARGE).withTenantTopics(true);
    try (EscapementClient own = EscapementClient.create(config)) {
      for (int bytes : List.of(5_000_000, EventLimits.MAX_BYTES)) {
        assertThat(own.submit(request(bytes)).join()).isInstanceOf(Receipt.Accepted.class);
      }
    }
  }

  @Test
  void aRecordThatIsTooLargeForItsTopicNamesTheSetting() {
    assertThat(client.submit(request(5_000_000)).join())
        .isInstanceOf(Receipt.Unsent.class)
        .asString()
        .contains("raise max.message.bytes of the topic " + pipeline.topics().requests());
    assertThat(client.submit(request(1)).join()).isInstanceOf(Receipt.Accepted.class);
  }

  @Test
  void theUsersOwnLimitsWinAndAreNamed() {
    for (String setting : List.of("max.request.size", "buffer.memory")) {
      try (EscapementClient own = EscapementClient.create(config(Map.of(setting, "100000")))) {
        assertThat(own.submit(request(200_000)).join())
            .isInstanceOf(Receipt.Unsent.class)
            .asString()
            .contains("200000 bytes", "raise " + setting);
      }
    }
  }

  @Test
  void anUnusualEventIsAccepted() {
    for (String data : List.of(nested(150), nested(999), "7".repeat(1_200))) {
      assertThat(submit(event(data))).isInstanceOf(Receipt.Accepted.class);
    }
    assertThat(submit("\uFEFF" + event("{}"))).isInstanceOf(Receipt.Accepted.class);
  }

  @Test
  void anInvalidOrWrappedEventIsMatchedWithItsReceipt() {
    for (String json :
        List.of(
            "",
            "[]",
            event("oops"),
            event("{}") + " and more",
            event("{},\"id\":\"again\""),
            "\0\0\0\0\1" + event("{}"),
            '"' + event("{}").replace("\"", "\\\"") + '"',
            "{\"schema\":null,\"payload\":" + event("{}") + "}")) {
      assertThat(submit(json)).as(json).isInstanceOf(Receipt.Invalid.class);
    }
  }

  @Test
  void ingestRefusesDeepNestingWithTheClientsWords() throws Exception {
    Event deep = Event.of("deep", "north", KIND).with("\"data\":" + nested(1_000));
    Receipt.Invalid own = (Receipt.Invalid) submit(deep.json());
    Request unchecked =
        Request.of(KIND).data(deep.json().getBytes(UTF_8), "application/cloudevents+json");
    assertThat(client.submit(unchecked).join()).isEqualTo(own);
  }

  @Test
  void aMissingCodecIsNamedAndTheClientRecoversWhenItIsNoLongerUsed() throws Exception {
    String prefix = pipeline.topics().prefix();
    try (var program = new ClientProcess(scratch, servers.bootstrapServers(), prefix)) {
      for (String codec : List.of("lz4", "zstd", "snappy")) {
        compressReceipts(codec);
        // The first use of a class fails in another way than later ones.
        for (int call = 0; call < 2; call++) {
          await()
              .untilAsserted(
                  () ->
                      assertThat(program.submit(event("{}")))
                          .startsWith("Unanswered")
                          .contains("compressed with " + codec, "on the class path"));
        }
      }
      compressReceipts("uncompressed");
      await().untilAsserted(() -> assertThat(program.submit(event("{}"))).startsWith("Accepted"));
    }
  }

  private static void compressReceipts(String codec) throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, pipeline.topics().receipts());
    var set =
        new AlterConfigOp(new ConfigEntry("compression.type", codec), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(topic, List.of(set))).all().get();
  }

  private static Receipt submit(String json) {
    return client.submit(Request.ofEvent(json.getBytes(UTF_8))).join();
  }

  private static String event(String data) {
    return Event.of(UUID.randomUUID().toString(), "north", KIND).with("\"data\":" + data).json();
  }

  private static String nested(int levels) {
    return "[".repeat(levels) + "]".repeat(levels);
  }

  private static Request request(int bytes) {
    return Request.of(KIND).data(new byte[bytes], "application/octet-stream");
  }

  private static ClientConfig config(Map<String, String> settings) {
    Map<String, String> kafka = new HashMap<>(settings);
    kafka.put("bootstrap.servers", servers.bootstrapServers());
    return ClientConfig.of(kafka)
        .withPrefix(pipeline.topics().prefix())
        .withDeadline(AwaitDefaults.TIMEOUT);
  }
}
