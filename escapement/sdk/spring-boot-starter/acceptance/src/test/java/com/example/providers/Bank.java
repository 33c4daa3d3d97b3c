package com.example.providers;

import static com.example.Servers.script;

import io.escapement.api.Call;
import io.escapement.api.QueryResult;
import io.escapement.api.Task;
import io.escapement.spring.ChannelContract;
import io.escapement.spring.OnQuery;
import io.escapement.spring.OnSend;
import io.escapement.tasks.TaskKind;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A provider that can be asked. Its record is outside the packages of the application. */
public class Bank {

  @TaskKind(value = "bank.refund", channel = "bank", backoff = "10ms")
  public record Refund(long id) {}

  public static final Set<String> ACCEPTED = ConcurrentHashMap.newKeySet();

  @OnSend(contract = ChannelContract.QUERYABLE, timeout = "1m", settle = "10ms")
  void refund(Refund refund, Task task) throws Exception {
    script(refund.id()).run(task);
  }

  @OnQuery
  QueryResult find(Refund refund, Call call) {
    return ACCEPTED.contains(call.task().idempotencyKey())
        ? new QueryResult.Found("refund-" + refund.id())
        : new QueryResult.NotFound();
  }
}
