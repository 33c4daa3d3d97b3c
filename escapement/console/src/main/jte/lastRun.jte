@import io.escapement.console.view.Links
@import io.escapement.console.view.Rows
@import java.time.Instant
@param Rows.Schedule schedule
@param Instant now
@if(schedule.lastId() == null)
  –
@elseif(schedule.lastStatus() == null)
  <a href="${Links.request(schedule.source(), schedule.lastId())}">See the request</a>
@else
  <a class="plain" href="${Links.request(schedule.source(), schedule.lastId())}">@template.status(status = schedule.lastStatus())</a> <small>@template.relative(at = schedule.lastAt(), now = now)</small>
@endif
