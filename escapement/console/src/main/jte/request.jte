@import io.escapement.console.Display
@import io.escapement.console.Frame
@import io.escapement.ledger.operations.HistoryEntry
@import java.util.List
@param Frame frame
@param String source
@param String id
@param List<String> sources
@param List<HistoryEntry> history
@template.layout(frame = frame, content = @`
  @if(history.isEmpty())
    @if(id.isEmpty())
      <p>Enter a request's id above to see its history.</p>
    @elseif(sources.size() > 1)
      <p>Several sources have a request with this id:</p>
      <ul>
        @for(String one : sources)
          <li><a href="${Display.requestUrl(one, id)}">${one}</a></li>
        @endfor
      </ul>
    @else
      <p class="verdict warn">The ledger does not know this request${source.isEmpty() ? "" : " from " + source}.</p>
      @if(source.isEmpty())<p>Enter its source too, if you know it. Only 1,000 sources are searched.</p>@endif
      <p>Check that the id is complete. Otherwise the request never arrived, was refused (its receipt says why), or was deleted after the replay window.</p>
    @endif
  @else
    <p>Source ${source}</p>
    <ol class="history">
      @for(HistoryEntry one : history)
        <li class="${Display.cssClass(one.event())}">
          <span class="when">@if(one.at() == null)now@else@template.time(at = one.at())@endif</span>
          <div>
            <strong>${Display.event(one.event())}</strong>
            @if(one.task() != null)<small>task ${one.task()}@if(one.attempt() != null), attempt ${one.attempt()}@endif</small>@endif
            @if(one.detail() != null)<p>${one.detail()}</p>@endif
            @if(frame.mayAct() && one.event().equals("QUARANTINED") && one.attempt() != null)
              <form method="post" action="/redrive-task">
                <input type="hidden" name="task" value="${one.task()}">
                <input type="hidden" name="attempt" value="${one.attempt()}">
                <button>Redrive</button>
              </form>
            @endif
            @if(one.event().equals("UNKNOWN") && one.at() == null)<p><a href="/settle?task=${one.task()}">Settle the call</a></p>@endif
          </div>
        </li>
      @endfor
    </ol>
    @if(frame.mayAct() && history.getLast().task() != null)
      <p><a href="/payload?task=${history.getLast().task()}">Show the payload</a></p>
    @endif
  @endif
`)
