@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.Rows
@import io.escapement.ledger.search.TaskSet
@import java.time.Instant
@import java.util.List
@param Frame frame
@param Rows.Schedule schedule
@param List<Instant> runs
@param String warning
@param Instant now
!{var here = Links.schedule(schedule.source(), schedule.name());}
@template.layout(frame = frame, content = @`
  <section class="card">
    <dl class="facts">
      <div><dt>State</dt><dd><span class="state ${Display.words(schedule.state())}">${Display.capitalized(Display.words(schedule.state()))}</span></dd></div>
      <div><dt>When</dt><dd><code>${schedule.timing()}</code></dd></div>
      <div><dt>Kind</dt><dd>${schedule.kind()}</dd></div>
      <div><dt>Tenant</dt><dd>${schedule.tenant()}</dd></div>
      <div><dt>Source</dt><dd>${schedule.source()}</dd></div>
      <div><dt>Last result</dt><dd>@template.lastRun(schedule = schedule, now = now)</dd></div>
      <div><dt>Overlap</dt><dd>${Display.words(schedule.overlap())}@if(schedule.skipped() > 0) <small>${Display.number(schedule.skipped())} skipped</small>@endif</dd></div>
      <div><dt>Missed runs</dt><dd>${Display.words(schedule.missed())}</dd></div>
    </dl>
    @if(schedule.detail() != null)<p class="why">${Display.capitalized(schedule.detail())}</p>@endif
    @if(!warning.isEmpty())<p class="why">${Display.capitalized(warning)}</p>@endif
    <div class="buttons">
      @if(frame.mayAct())@template.scheduleButtons(schedule = schedule, back = here)@endif
      <a href="${Links.tasks(TaskSet.ALL, "source", schedule.source(), "id", schedule.name() + "/")}">List its tasks</a>
    </div>
  </section>
  @if(!runs.isEmpty())
    <h2>Next runs</h2>
    <ol class="runs">
      @for(Instant run : runs)<li>@template.time(at = run) <small>${Display.relative(run, now)}</small></li>@endfor
    </ol>
  @endif
  @if(frame.mayAct())
    <h2>Change when it runs</h2>
    <form method="post" action="/schedule" class="card">
      <input type="hidden" name="source" value="${schedule.source()}">
      <input type="hidden" name="name" value="${schedule.name()}">
      <input type="hidden" name="back" value="${here}">
      <p>Give a cron expression or an interval.@if(schedule.declared()) The application's code declares this schedule. After a change here, it no longer follows the code.@endif</p>
      <div class="fields">
        <label>Cron expression <input name="cron" value="${schedule.cron()}"></label>
        <label>Time zone <input name="zone" value="${schedule.zone()}" placeholder="UTC"></label>
        <label>Interval <input name="every" value="${Display.interval(schedule.every())}" placeholder="15 minutes"></label>
        <label>Reason <input name="reason" maxlength="1000"></label>
        <span class="buttons"><button name="change" value="RETIME">Save</button></span>
      </div>
    </form>
    <h2>Delete</h2>
    <form method="post" action="/schedule" class="card">
      <input type="hidden" name="source" value="${schedule.source()}">
      <input type="hidden" name="name" value="${schedule.name()}">
      <input type="hidden" name="back" value="${here}">
      <p>Its tasks stay.@if(schedule.declared()) The application creates it again at its next start.@endif</p>
      <div class="fields">
        <label class="wide">Reason <input name="reason" maxlength="1000" required></label>
        <span class="buttons"><button name="change" value="DELETE" class="danger">Delete the schedule</button></span>
      </div>
    </form>
  @endif
`)
