package io.escapement.compat;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.execution.RawEventReceiver;
import java.util.Objects;

/**
 * Calls a deprecated channel. Its exceptions pass through and a null result becomes one, so the
 * dispatcher records both as an unknown outcome.
 */
@SuppressWarnings("deprecation")
record ChannelAdapter(io.escapement.dispatcher.Channel old) implements Channel, RawEventReceiver {

  @Override
  public String name() {
    return old.name();
  }

  @Override
  public SendResult send(Call call) throws Exception {
    return switch (Objects.requireNonNull(old.send(oldCall(call)), "the channel returned null")) {
      case io.escapement.dispatcher.SendResult.Accepted r -> new SendResult.Accepted(r.messageId());
      case io.escapement.dispatcher.SendResult.Replayed r -> new SendResult.Replayed(r.messageId());
      case io.escapement.dispatcher.SendResult.Refused r ->
          new SendResult.Refused(r.why(), r.retryAfter());
      case io.escapement.dispatcher.SendResult.Unauthorized r ->
          new SendResult.Unauthorized(r.why(), r.surelyNot(), r.retryAfter());
      case io.escapement.dispatcher.SendResult.Rejected r -> new SendResult.Rejected(r.why());
      case io.escapement.dispatcher.SendResult.Timeout r -> new SendResult.Timeout(r.why());
      case io.escapement.dispatcher.SendResult.IoError r -> new SendResult.IoError(r.why());
      case io.escapement.dispatcher.SendResult.Unclear r -> new SendResult.Unclear(r.why());
    };
  }

  @Override
  public boolean canQuery() {
    return old.canQuery();
  }

  @Override
  public QueryResult query(Call call) throws Exception {
    return switch (Objects.requireNonNull(old.query(oldCall(call)), "the channel returned null")) {
      case io.escapement.dispatcher.QueryResult.Found r -> new QueryResult.Found(r.messageId());
      case io.escapement.dispatcher.QueryResult.NotFound r -> new QueryResult.NotFound();
      case io.escapement.dispatcher.QueryResult.Failed r -> new QueryResult.Failed(r.why());
    };
  }

  @Override
  public String destination(Call call) {
    return old.destination(oldCall(call));
  }

  @Override
  public void close() {
    old.close();
  }

  private static io.escapement.dispatcher.Call oldCall(Call call) {
    return new io.escapement.dispatcher.Call(
        HandlerAdapters.oldTask(call.task()), call.address(), call.uncertain(), call.timeout());
  }
}
