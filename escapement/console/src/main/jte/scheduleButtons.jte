@import io.escapement.console.view.Rows
@param Rows.Schedule schedule
@param String back
<form method="post" action="/schedule" class="buttons">
  <input type="hidden" name="source" value="${schedule.source()}">
  <input type="hidden" name="name" value="${schedule.name()}">
  <input type="hidden" name="back" value="${back}">
  <button name="change" value="RUN">Run now</button>
  @if(schedule.state().equals("PAUSED"))<button name="change" value="RESUME">Resume</button>@else<button name="change" value="PAUSE">Pause</button>@endif
</form>
