@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.ledger.search.TaskSet
@import io.escapement.console.view.Rows
@import io.escapement.ledger.operations.OperatorLedger.Resolution
@import io.escapement.ledger.operations.ParkedCall
@import java.util.List
@param Frame frame
@param List<Rows.ParkedGroup> groups
@param List<ParkedCall> calls
@param String channel
@param String outcome
@template.layout(frame = frame, content = @`
  @if(groups.isEmpty())
    <div class="empty">
      <p>Nothing to resolve.</p>
      <p>A call is parked here if the provider's response is lost, and the channel can neither repeat the call safely nor query it.</p>
    </div>
  @else
    <p>The responses to these calls were lost. Look up each key at the provider, then record what you found.</p>
    <ul class="tabs" aria-label="Groups">
      <li><a href="/settle" aria-current="${channel.isEmpty() ? "true" : null}">All</a></li>
      @for(Rows.ParkedGroup one : groups)
        <li><a href="${Links.url("/settle", "channel", one.channel(), "outcome", one.outcome())}" aria-current="${one.channel().equals(channel) && Display.orEmpty(one.outcome()).equals(outcome) ? "true" : null}">${one.channel()}: ${Display.event(Display.orEmpty(one.outcome()))} <small>${one.calls()}</small></a></li>
      @endfor
    </ul>
    <form method="post" action="/settle">
      <input type="hidden" name="channel" value="${channel}">
      <input type="hidden" name="outcome" value="${outcome}">
      <div class="table">
      <table>
        <thead><tr><th>Request</th><th>Channel</th><th>Idempotency key</th><th>First sent</th><th>Outcome</th></tr></thead>
        <tbody>
        @for(ParkedCall one : calls)
          <tr>
            <td class="request">
              @if(frame.mayAct())<input type="checkbox" name="call" value="${one.task()}/${one.attempt()}" aria-label="${one.source()} ${one.id()}" checked="${calls.size() == 1}">@endif
              <div><a href="${Links.request(one.source(), one.id())}">${one.id()}</a> <small>${one.source()}</small></div>
            </td>
            <td data-label="Channel">${one.channel()}</td>
            <td data-label="Idempotency key" class="controls"><code data-copy>${one.idempotencyKey()}</code>@if(one.messageId() != null)<br><small>message <code data-copy>${one.messageId()}</code></small>@endif</td>
            <td data-label="First sent" class="when">@if(one.firstSentAt() != null)@template.time(at = one.firstSentAt())<br><small>${Display.relative(one.firstSentAt(), frame.view().status().readAt())}</small>@endif</td>
            <td data-label="Outcome" class="controls">${Display.event(Display.orEmpty(one.outcome()))}<br><small>${Display.firstLine(one.detail())}</small>@if(frame.mayAct())<br><a href="/payload?task=${one.task()}" aria-label="Payload of ${one.id()}">Show the payload</a>@endif</td>
          </tr>
        @endfor
        </tbody>
      </table>
      </div>
      @if(calls.size() >= 100)<p>These are the oldest. <a href="${Links.tasks(TaskSet.PARKED, "channel", channel)}">List all parked tasks</a></p>@endif
      @if(frame.mayAct())
        <fieldset class="actions">
          <legend>Resolve the selected calls</legend>
          <button disabled hidden></button><%-- Enter presses the first button: none of the answers --%>
          @if(calls.size() > 1)
            <label><input type="checkbox" name="all" value="yes"> Apply to all matching calls, even those not shown (at most 1,000)</label>
          @endif
          <label>Reason <input name="reason" maxlength="1000" required placeholder="for example a ticket number"></label>
          @for(Resolution answer : Resolution.values())
            <button name="answer" value="${answer}">${Display.label(answer)}</button>
          @endfor
        </fieldset>
      @endif
    </form>
  @endif
`)
