package io.escapement.dispatcher.execution;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.ledger.Contract;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A channel of our own that is told its contract, and reports more than the public results hold.
 */
public interface DetailedChannel extends Channel {

  /**
   * A result, and what else its response said.
   *
   * @param detail stored with the attempt instead of the result's own text
   * @param retryAfter the shortest wait that the provider asked for, whatever the result is
   */
  record Report<T>(T result, @Nullable String detail, @Nullable Duration retryAfter) {
    public Report(T result) {
      this(result, null, null);
    }
  }

  Report<SendResult> sendDetailed(Call call, Contract contract);

  Report<QueryResult> queryDetailed(Call call);
}
