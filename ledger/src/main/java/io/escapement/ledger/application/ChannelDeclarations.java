package io.escapement.ledger.application;

import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Declares an application's channels, in the transaction of a connection. */
public final class ChannelDeclarations {

  private static final Logger LOG = LoggerFactory.getLogger(ChannelDeclarations.class);

  /** The answer of {@code internal_declare_channel}. */
  public record ChannelAnswer(String result, @Nullable String note) {}

  private ChannelDeclarations() {}

  /** Creates a channel or changes its times, and logs what the ledger did not take over. */
  public static void declare(Connection connection, String source, ChannelDefinition channel)
      throws SQLException {
    ChannelAnswer answer;
    try {
      answer = declareOnce(connection, source, channel);
    } catch (SQLException e) {
      ApplicationCalls.requireLostRace(connection, e);
      answer = declareOnce(connection, source, channel);
    }
    if (answer.result().equals("REFUSED")) {
      LOG.warn("channel {} is not declared by this process: {}", channel.name(), answer.note());
    } else if (answer.note() != null) {
      LOG.info("channel {} differs from the code: {}", channel.name(), answer.note());
    } else if (!answer.result().equals("UNCHANGED")) {
      LOG.debug("channel {} is declared, as {}", channel.name(), channel.contract());
    }
  }

  /** Whether only a change of the code helps against this failure of {@link #declare}. */
  public static boolean isInvalid(SQLException e) {
    return "22023".equals(e.getSQLState());
  }

  private static ChannelAnswer declareOnce(
      Connection connection, String source, ChannelDefinition channel) throws SQLException {
    return Sql.list(
            connection,
            ChannelAnswer.class,
            """
            select result, note from escapement.internal_declare_channel(?, ?, ?, ?::interval,
              ?::interval, ?::interval)""",
            source,
            channel.name(),
            channel.contract().name(),
            channel.timeout(),
            channel.settle(),
            channel.keyRetention())
        .getFirst();
  }
}
