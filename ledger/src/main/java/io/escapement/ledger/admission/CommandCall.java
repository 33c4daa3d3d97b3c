package io.escapement.ledger.admission;

import io.escapement.ledger.Limits;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Executes commands that came through Kafka. */
public final class CommandCall {

  private record CommandRow(
      String decision,
      @Nullable String reason,
      @Nullable List<String> targets,
      @Nullable List<String> results) {}

  private CommandCall() {}

  /**
   * Executes one command and moves its partition's position, in one transaction. After an
   * exception, read the position again to learn whether it was committed.
   *
   * @param tenant whose topic it came on; null if it is no tenant's
   */
  public static CommandAnswer execute(
      Sql sql, CommandRecord commandRecord, @Nullable String tenant) {
    PositionAdvance position = commandRecord.position();
    return switch (commandRecord) {
      case CommandRecord.Command c ->
          call(
              sql,
              tenant,
              position,
              c.offset(),
              null,
              null,
              c.source(),
              c.id(),
              c.type(),
              c.data(),
              c.value(),
              c.envelope().encode(),
              c.issuedAt());
      case CommandRecord.Refused r ->
          call(
              sql,
              tenant,
              position,
              r.offset(),
              r.decision().wireName(),
              Texts.storable(r.reason(), Limits.DETAIL_BYTES),
              Texts.storable(r.source(), Limits.NAMESPACE_BYTES),
              Texts.storable(r.id(), Limits.ID_BYTES),
              Texts.storable(r.type(), Limits.KIND_BYTES),
              null,
              r.value(),
              r.envelope().encode(),
              null);
      case CommandRecord.Nothing n ->
          call(sql, null, position, null, null, null, null, null, null, null, null, null, null);
    };
  }

  private static CommandAnswer call(
      Sql sql, @Nullable String tenant, PositionAdvance position, @Nullable Object... content) {
    PartitionKey partition = position.partition();
    List<@Nullable Object> arguments = new ArrayList<>();
    arguments.add(partition.topic());
    arguments.add(partition.topicId());
    arguments.add(partition.partition());
    arguments.add(position.expected());
    arguments.add(position.next());
    arguments.addAll(Arrays.asList(content));
    arguments.add(position.epoch());
    arguments.add(tenant);
    CommandRow row =
        sql.one(
            CommandRow.class,
            """
            select decision, reason, targets, results
            from escapement.command(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, true)""",
            arguments.toArray());
    return switch (row.decision()) {
      case "fenced" -> new CommandAnswer.Fenced();
      case "passed" -> new CommandAnswer.Passed();
      default ->
          new CommandAnswer.Decided(CommandDecision.of(row.decision()), row.reason(), results(row));
    };
  }

  private static List<CommandResult> results(CommandRow row) {
    List<String> targets = Objects.requireNonNullElse(row.targets(), List.of());
    List<String> results = Objects.requireNonNullElse(row.results(), List.of());
    List<CommandResult> all = new ArrayList<>(targets.size());
    for (int i = 0; i < targets.size(); i++) {
      all.add(new CommandResult(targets.get(i), results.get(i)));
    }
    return all;
  }
}
