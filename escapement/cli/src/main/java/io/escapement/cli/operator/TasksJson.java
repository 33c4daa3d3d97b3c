package io.escapement.cli.operator;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.escapement.ledger.search.TaskSummary;
import java.util.Locale;
import java.util.Objects;

/** The output of {@code tasks --json}. Its names are public, so they are written out here. */
final class TasksJson {

  private TasksJson() {}

  static String of(FoundTasks found) throws JsonProcessingException {
    ObjectMapper mapper = new ObjectMapper();
    ObjectNode page = mapper.createObjectNode();
    ArrayNode tasks = page.putArray("tasks");
    for (TaskSummary task : found.tasks()) {
      tasks
          .addObject()
          .put("task", task.task())
          .put("source", task.source())
          .put("id", task.id())
          .put("kind", task.kind())
          .put("tenant", task.tenant())
          .put("channel", task.channel())
          .put("queue", task.queue())
          .put("subject", task.subject())
          .put("key", task.key())
          .put("topic", task.topic())
          .put("targetKey", task.targetKey())
          .put("state", task.status().name().toLowerCase(Locale.ROOT))
          .put("attempt", task.attempt())
          .put("at", Objects.toString(task.at(), null))
          .put("acceptedAt", task.acceptedAt().toString())
          .put("cancelRequested", task.cancelRequested())
          .put("outcome", task.outcome())
          .put("detail", task.detail());
    }
    page.put("next", found.next());
    // JSON allows control characters above ASCII, but a terminal obeys them.
    return mapper.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(page);
  }
}
