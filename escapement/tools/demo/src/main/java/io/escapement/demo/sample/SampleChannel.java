package io.escapement.demo.sample;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;

/** Pretends to be an SMS provider that promises nothing. It calls nobody. */
public final class SampleChannel implements Channel {

  public static final String KIND = "demo.sms.send";

  /** In the data: the task ends as failed. */
  static final String UNKNOWN_NUMBER = "unknown-number";

  /** In the data: the first call is parked. */
  static final String LOST_ANSWER = "lost-answer";

  @Override
  public String name() {
    return "demo-sms";
  }

  @Override
  public SendResult send(Call call) {
    String data = call.task().text();
    if (data.contains(UNKNOWN_NUMBER)) {
      return new SendResult.Rejected("400: this number is not in service");
    }
    if (data.contains(LOST_ANSWER) && call.task().attempt() == 1) {
      return new SendResult.IoError("the connection was reset before the response");
    }
    return new SendResult.Accepted("SM" + call.task().id());
  }
}
