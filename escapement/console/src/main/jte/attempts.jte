@import io.escapement.console.view.Display
@import io.escapement.console.view.Rows
@import io.escapement.ledger.search.ListedStatus
@import io.escapement.ledger.search.TaskSummary
@import java.time.Duration
@import java.time.Instant
@import java.util.List
@param TaskSummary task
@param List<Rows.Attempt> attempts
@param Instant now
<div class="table">
<table class="attempts">
  <thead><tr><th class="n">Attempt</th><th>Result</th><th>Started</th><th class="n">Duration</th><th class="n">Late by</th><th>Details</th></tr></thead>
  <tbody>
  @if(task.status() == ListedStatus.RUNNING && task.at() != null)
    <tr>
      <td class="n" data-label="Attempt">${task.attempt()}</td>
      <td>Running</td>
      <td class="when">@template.time(at = task.at())</td>
      <td class="n" data-label="Duration">${Display.millis(Duration.between(task.at(), now).toMillis())}</td>
      <td></td><td></td>
    </tr>
  @endif
  @for(Rows.Attempt one : attempts)
    !{var detail = Display.orEmpty(one.detail()).strip();}
    <tr>
      <td class="n" data-label="Attempt">${one.number()}</td>
      <td class="when ${Display.cssClass(one.outcome())}">${Display.capitalized(Display.event(one.outcome()))}</td>
      <td class="when">@template.time(at = one.claimedAt() == null ? one.finishedAt() : one.claimedAt())</td>
      @if(one.claimedAt() == null)
        <td></td><td></td>
      @else
        <td class="n" data-label="Duration">${Display.millis(Duration.between(one.claimedAt(), one.finishedAt()).toMillis())}</td>
        <td class="n" data-label="Late by">@if(one.dueAt() != null)${Display.millis(Duration.between(one.dueAt(), one.claimedAt()).toMillis())}@endif</td>
      @endif
      <td class="details">
        @if(detail.lines().count() > 1)
          <details id="attempt-${task.task()}-${one.number()}"><summary><code>${Display.firstLine(detail)}</code></summary><pre>${detail}</pre></details>
        @elseif(!detail.isEmpty())
          <p><code>${detail}</code></p>
        @endif
        @if(one.lateOutcome() != null)
          <p>Reported after the lease had expired: ${Display.event(one.lateOutcome())}</p>
          @if(one.lateDetail() != null)<details id="late-${task.task()}-${one.number()}"><summary><code>${Display.firstLine(one.lateDetail())}</code></summary><pre>${one.lateDetail()}</pre></details>@endif
        @endif
        @if(one.worker() != null)<small>${one.action().equals("QUERY") ? "Queried" : one.action().equals("SEND") ? "Sent" : "Run"} by ${one.worker()}@if(one.messageId() != null), message <code data-copy>${one.messageId()}</code>@endif</small>@endif
      </td>
    </tr>
  @endfor
  </tbody>
</table>
</div>
@if(!attempts.isEmpty() && attempts.getLast().number() > 1)
  <p><small>These are the latest ${attempts.size()} attempts. <code>escapement show</code> prints all.</small></p>
@endif
