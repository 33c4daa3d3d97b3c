@import io.escapement.console.Display
@import io.escapement.console.Frame
@import io.escapement.console.Rows
@import java.util.List
@param Frame frame
@param List<Rows.Pause> paused
@param String filter
!{var view = frame.view();}
@template.layout(frame = frame, content = @`
  @if(!paused.isEmpty())
    <h2>Active pauses</h2>
    <ul class="rows">
      @for(Rows.Pause one : paused)
        <li>
          <span><strong>${one.scope()} ${one.name()}</strong> since @template.time(at = one.since())@if(one.reason() != null): ${one.reason()}@endif</span>
          @if(frame.mayAct())
            <form method="post" action="/resume">
              <input type="hidden" name="scope" value="${one.scope()}">
              <input type="hidden" name="name" value="${one.name()}">
              <button>Resume</button>
            </form>
          @endif
        </li>
      @endfor
    </ul>
  @endif
  <form action="/work" class="filter" role="search">
    <label>Queue, kind or channel contains <input name="filter" value="${filter}"></label> <button>Filter</button>
  </form>
  @if(view.work().isEmpty())
    <p class="verdict good">The backlog is empty.</p>
  @else
    <div class="table">
    <table>
      <thead><tr><th>Kind</th><th>Channel</th><th>Queue</th><th class="n">Waiting</th><th class="n">Due</th><th class="n">In flight</th><th>Earliest due</th><th>Cause of delay</th><th></th></tr></thead>
      <tbody>
      @for(Rows.Work one : view.work())
        @if((one.queue() + " " + one.kind() + " " + one.channel()).toLowerCase(java.util.Locale.ROOT).contains(filter))
        <tr>
          <td data-label="Kind">${one.kind()}</td><td data-label="Channel">${one.channel()}</td><td data-label="Queue">${one.queue()}</td>
          <td data-label="Waiting" class="n">${Display.number(one.waiting())}</td><td data-label="Due" class="n">${Display.number(one.due())}</td><td data-label="In flight" class="n">${Display.number(one.running())}</td>
          <td data-label="Earliest due">@if(one.oldestDueAt() != null)${Display.relative(one.oldestDueAt(), view.status().readAt())}@endif</td>
          <td data-label="Cause of delay">${Display.delayCause(one, view)}</td>
          <td>@if(frame.mayAct())
            <form method="post" action="/pause">
              <input type="hidden" name="scope" value="kind">
              <input type="hidden" name="name" value="${one.kind()}">
              <button aria-label="Pause ${one.kind()}">Pause</button>
            </form>
          @endif</td>
        </tr>
        @endif
      @endfor
      </tbody>
    </table>
    </div>
  @endif
  @if(frame.mayAct())
    <form method="post" action="/pause" class="actions">
      <label>Pause a <select name="scope"><option>kind</option><option>channel</option><option>queue</option><option>tenant</option></select></label>
      <label>named <input name="name" required></label>
      <label>Reason <input name="reason" maxlength="1000"></label>
      <button>Pause</button>
    </form>
  @endif
`)
