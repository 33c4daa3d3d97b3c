@import io.escapement.console.Display
@import io.escapement.console.Frame
@import io.escapement.ledger.operations.Failure
@import java.util.List
@param Frame frame
@param List<Failure> failures
@template.layout(frame = frame, content = @`
  @if(failures.isEmpty())
    <p class="verdict good">No failures in the last ten minutes, and no quarantined tasks.</p>
  @else
    <p>Quarantined tasks, and attempts that failed in the last ten minutes.</p>
    <ul class="rows">
      @for(Failure one : failures)
        <li>
          <div>
            <strong>${one.kind()}</strong> on ${one.channel()}: ${one.outcome() == null ? "quarantined by an operator" : Display.words(one.outcome())}
            <p><code>${one.cause()}</code></p>
            <p>${Display.number(one.quarantined())} quarantined, ${Display.number(one.retried())} retried, ${Display.number(one.givenUp())} given up.
              Latest: <a href="${Display.requestUrl(one.latestSource(), one.latestId())}">${one.latestId()}</a></p>
          </div>
          @if(frame.mayAct() && one.quarantined() > 0)
            <form method="post" action="/redrive">
              <input type="hidden" name="failure" value="${one.failure()}">
              <input name="reason" aria-label="Reason" placeholder="what was fixed" maxlength="1000">
              <button>Redrive ${Display.number(one.quarantined())}</button>
            </form>
          @endif
        </li>
      @endfor
    </ul>
  @endif
`)
