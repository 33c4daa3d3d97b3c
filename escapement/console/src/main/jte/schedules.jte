@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.Rows
@import java.time.Instant
@import java.util.List
@param Frame frame
@param List<Rows.Schedule> schedules
@param String name
@param String here
@param String next
@param Instant now
@template.layout(frame = frame, content = @`
  <form action="/schedules" class="fields" role="search">
    <label>Name begins with <input name="name" value="${name}"></label>
    <span class="buttons"><button>Filter</button></span>
  </form>
  @if(schedules.isEmpty())
    <div class="empty"><p>No schedules found.</p><p>Declare one with <code>${"@"}OnTask(cron = …)</code>, or with <code>define_schedule()</code> in SQL.</p></div>
  @else
    <div class="table">
    <table>
      <thead><tr><th>Schedule</th><th>State</th><th>Kind</th><th>When</th><th>Next run</th><th>Last result</th>@if(frame.mayAct())<th></th>@endif</tr></thead>
      <tbody>
      @for(Rows.Schedule one : schedules)
        <tr>
          <td class="first"><a href="${Links.schedule(one.source(), one.name())}">${one.name()}</a> <small>${one.source()}</small></td>
          <td data-label="State"><span class="state ${Display.words(one.state())}">${Display.capitalized(Display.words(one.state()))}</span>@if(one.detail() != null) <small>${one.detail()}</small>@endif</td>
          <td data-label="Kind">${one.kind()}</td>
          <td data-label="When"><code>${one.timing()}</code></td>
          <td data-label="Next run" class="when">@template.relative(at = one.nextAt(), now = now)</td>
          <td data-label="Last result" class="when">@template.lastRun(schedule = one, now = now)</td>
          @if(frame.mayAct())<td class="controls">@template.scheduleButtons(schedule = one, back = here)</td>@endif
        </tr>
      @endfor
      </tbody>
    </table>
    </div>
  @endif
  @template.pager(first = here.contains("after=") ? Links.url("/schedules", "name", name) : "", next = next)
`)
