@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.ledger.search.TaskSet
@import io.escapement.ledger.operations.Failure
@import java.util.List
@param Frame frame
@param List<Failure> failures
@template.layout(frame = frame, content = @`
  @if(failures.isEmpty())
    <div class="empty"><p>No failures in the last ten minutes, and no quarantined tasks.</p></div>
  @else
    <p>Quarantined tasks, and attempts that failed in the last ten minutes.</p>
    <ul class="rows">
      @for(Failure one : failures)
        <li>
          <div>
            <strong>${one.kind()}</strong> on ${one.channel()}: ${one.outcome() == null ? "quarantined by an operator" : Display.event(one.outcome())}
            <p><code>${one.cause()}</code></p>
            <p>@template.count(number = one.quarantined(), url = Links.tasks(TaskSet.QUARANTINED, "kind", one.kind(), "failure", one.failure())) quarantined, @template.count(number = one.retried(), url = Links.tasks(TaskSet.ALL, "kind", one.kind(), "failure", one.failure())) retried, @template.count(number = one.givenUp(), url = Links.tasks(TaskSet.FAILED, "kind", one.kind(), "failure", one.failure())) failed.
              Latest: <a href="${Links.request(one.latestSource(), one.latestId())}">${one.latestId()}</a></p>
          </div>
          @if(frame.mayAct() && one.quarantined() > 0)
            <form method="post" action="/redrive" class="buttons">
              <input type="hidden" name="failure" value="${one.failure()}">
              <input name="reason" aria-label="Reason" placeholder="Reason" maxlength="1000" required>
              <button>Retry ${Display.count(one.quarantined(), "task")}</button>
            </form>
          @endif
        </li>
      @endfor
    </ul>
  @endif
`)
