package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import io.escapement.relay.RelayRecords;
import io.escapement.views.ViewValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every kind of event that the code and the SQL can publish is as {@code docs/wire} says. */
class PublishedEventsTest {

  private static final String TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

  private static String sql;
  private static LedgerWords words;

  @BeforeAll
  static void readTheLedger() throws IOException {
    sql = LedgerWords.migrations();
    words = new LedgerWords(sql);
  }

  @Test
  void everyEventOfTheRelayFitsItsSchema() throws IOException {
    List<String> lines = outboxLines(words);
    check(lines);

    Set<Class<?>> types = new HashSet<>(Set.of(OutboxEvent.Hint.class, OutboxEvent.Budget.class));
    lines.forEach(line -> types.add(OutboxRow.parse(line).getFirst().getClass()));
    assertThat(types)
        .as("the checked events and the two internal ones")
        .containsExactlyInAnyOrder(OutboxEvent.class.getPermittedSubclasses());
  }

  @Test
  void everyRecordOfTheViewsFitsItsSchema() throws IOException {
    for (byte[] value : ViewValues.pressure()) {
      WireFormat.check(TopicNames.standard().pressure(), new RecordHeaders(), value);
    }
    for (byte[] value : ViewValues.rates()) {
      WireFormat.check(TopicNames.standard().rates(), new RecordHeaders(), value);
    }
  }

  @Test
  void theSchemaOfCommandsHasEachOneWithItsArguments() throws IOException {
    Map<String, Set<String>> described = new TreeMap<>();
    for (JsonNode command : WireFormat.file("command.schema.json").get("anyOf")) {
      Set<String> arguments = new TreeSet<>();
      command.at("/properties/data/propertyNames/enum").forEach(a -> arguments.add(a.asText()));
      described.put(command.at("/properties/type/const").asText(), arguments);
    }
    assertThat(described).isEqualTo(words.commands());
  }

  /** This also shows that the words were found in the SQL. */
  @Test
  void theSchemasHaveNoWordThatTheLedgerLacks() throws IOException {
    assertThat(words.changes()).containsAll(allowed("outcome", "/change"));
    assertThat(words.observations()).containsAll(allowed("outcome", "/observation"));
    assertThat(words.states()).containsAll(allowed("receipt", "/tasks/items/properties/state"));
    assertThat(words.commandResults())
        .containsAll(allowed("command-receipt", "/results/items/properties/result/anyOf/0"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          outcome_line('redriven'  | outcome_line('novel'
          '{REDRIVEN}'          | '{NOVEL}'
          ('Q', 'QUERY_FAILED'  | ('Q', 'QUERY_FAILED NOVEL'
          'SUPPRESSED');        | 'SUPPRESSED', 'NOVEL');
          then 'TOO_LATE'       | then 'NOVEL'
          p_reason, 'DEFINED')  | p_reason, 'NOVEL')
          outcome_line('redriven'  | outcome_line(v_novel
          """)
  void aNewWordInTheSqlIsNoticed(String old, String changed) {
    assertThatThrownBy(() -> check(outboxLines(new LedgerWords(sql.replace(old, changed)))))
        .isInstanceOf(AssertionError.class)
        .hasMessageFindingMatch("(?i)novel");
  }

  private static void check(List<String> lines) throws IOException {
    for (String line : lines) {
      List<ProducerRecord<byte[], byte[]>> records = RelayRecords.of(line);
      assertThat(records).as(line).isNotEmpty();
      for (ProducerRecord<byte[], byte[]> record : records) {
        assertThat(WireFormat.MESSAGES).containsKey(record.topic());
        WireFormat.check(record.topic(), record.headers(), record.value());
      }
    }
  }

  /** One for each word, in the format of {@link OutboxRow}. */
  private static List<String> outboxLines(LedgerWords words) {
    List<String> lines = new ArrayList<>();
    for (Decision decision : Decision.values()) {
      String name = decision.wireName();
      String retryAfter = name.endsWith("_full") ? "500" : "\\N";
      lines.add("R %s requests 0 7 acme remind /shop 1 why \\N %s".formatted(name, retryAfter));
    }
    lines.add("R invalid requests 0 7 \\N \\N \\N \\N why \\N");
    for (String state : words.states()) {
      lines.add("R replay requests 0 7 acme remind /shop 1 \\N 3:%s,4:%<s:1".formatted(state));
    }
    for (CommandDecision decision : CommandDecision.values()) {
      lines.add("C %s commands 0 7 cancel /ops 1 why 0".formatted(decision.wireName()));
    }
    lines.add("C invalid commands 0 7 \\N \\N \\N why 0");
    for (String change : words.changes()) {
      lines.add("O %s 3 /shop 1 acme remind local 0 \\N \\N f".formatted(change));
    }
    for (String observation : words.observations()) {
      lines.add("O done 3 /shop 1 acme remind local 1 %s why t 5 %s".formatted(observation, TRACE));
    }
    for (String result : List.of("e30=", "/w==", "")) {
      lines.add("O done 3 /shop 1 acme remind local 1 COMPLETED \\N f 5 \\N " + result);
    }
    RecordEnvelope.Header empty = new RecordEnvelope.Header("own", null);
    byte[] envelope = new RecordEnvelope(null, List.of(empty)).encode();
    for (String value : List.of("/w== whole", "\\N whole", "\\N withheld")) {
      lines.add("X requests 0 7 why " + Base64.getEncoder().encodeToString(envelope) + " " + value);
    }
    lines.replaceAll(line -> line.replace(' ', '\t'));
    for (String result : words.commandResults()) {
      lines.add("C executed commands 0 7 cancel /ops 1 \\N 1 3 ".replace(' ', '\t') + result);
    }
    return lines;
  }

  private static List<String> allowed(String schema, String property) throws IOException {
    JsonNode values =
        WireFormat.file(schema + ".schema.json").at("/properties" + property + "/enum");
    assertThat(values).as(property).isNotEmpty();
    return values.valueStream().map(JsonNode::asText).toList();
  }
}
