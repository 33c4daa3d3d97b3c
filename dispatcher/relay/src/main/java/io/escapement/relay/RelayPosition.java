package io.escapement.relay;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.ledger.outbox.RelayedRow;
import io.escapement.ledger.outbox.ServerIdentity;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * How far the outbox is relayed: Kafka has every transaction of this server that was committed up
 * to the LSN, and none that was committed later.
 *
 * @param lsn the end of the last relayed transaction's commit record, or the start of a new slot
 * @param rowLsn the same for the last transaction that had rows
 * @param row the last relayed row; null if none was relayed since the slot was created
 * @param publication the version of the publication with which the slot was read; null in the
 *     positions of earlier releases
 */
record RelayPosition(
    ServerIdentity server,
    Lsn lsn,
    Lsn rowLsn,
    @Nullable RelayedRow row,
    @Nullable String publication) {

  private static final ObjectMapper JSON = new ObjectMapper();

  static RelayPosition startOfSlot(ServerIdentity server, Lsn lsn) {
    return new RelayPosition(server, lsn, lsn, null, null);
  }

  RelayPosition withPublication(String version) {
    return new RelayPosition(server, lsn, rowLsn, row, version);
  }

  /**
   * The same position on a server that was promoted since. Empty if rows were relayed that this
   * server never got.
   *
   * @param fork where its log has left the timeline of this position
   */
  Optional<RelayPosition> afterPromotion(ServerIdentity promoted, Lsn fork) {
    if (rowLsn.compareTo(fork) > 0) {
      return Optional.empty();
    }
    // Heartbeats may be lost.
    Lsn shared = lsn.compareTo(fork) > 0 ? fork : lsn;
    return Optional.of(new RelayPosition(promoted, shared, rowLsn, row, publication));
  }

  /**
   * Whether the rows of the transaction with this commit are already in Kafka. Heartbeats don't
   * count: after a restore to a moment before them, other transactions reuse their log positions.
   */
  boolean covers(Lsn commit) {
    return commit.compareTo(rowLsn) <= 0;
  }

  RelayPosition at(Lsn commit, List<OutboxEntry> rows) {
    if (covers(commit)) {
      throw new IllegalStateException("the position would go back from " + lsn + " to " + commit);
    }
    Lsn reached = commit.compareTo(lsn) > 0 ? commit : lsn;
    if (rows.isEmpty()) {
      return new RelayPosition(server, reached, rowLsn, row, publication);
    }
    OutboxEntry last = rows.getLast();
    return new RelayPosition(
        server, reached, commit, new RelayedRow(last.id(), last.createdAt()), publication);
  }

  byte[] toJson() {
    try {
      ObjectNode node =
          JSON.createObjectNode()
              .put("system", server.systemId())
              .put("timeline", server.timeline())
              .put("lsn", lsn.toString())
              .put("rowLsn", rowLsn.toString());
      if (row != null) {
        node.put("row", row.id()).put("rowCreatedAt", row.createdAt().toString());
      }
      if (publication != null) {
        node.put("publication", publication);
      }
      return JSON.writeValueAsBytes(node);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * The inverse of {@link #toJson}.
   *
   * @throws IllegalArgumentException if the JSON is not a position
   */
  static RelayPosition fromJson(byte[] json) {
    try {
      JsonNode node = JSON.readTree(json);
      return new RelayPosition(
          new ServerIdentity(node.required("system").asText(), node.required("timeline").asInt()),
          Lsn.parse(node.required("lsn").asText()),
          // A relay of format 1 wrote only the one LSN.
          Lsn.parse(node.required(node.has("rowLsn") ? "rowLsn" : "lsn").asText()),
          node.has("row")
              ? new RelayedRow(
                  node.get("row").asLong(), Instant.parse(node.required("rowCreatedAt").asText()))
              : null,
          node.has("publication") ? node.get("publication").asText() : null);
    } catch (IOException e) {
      throw new IllegalArgumentException("not a relay position", e);
    }
  }
}
