@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.ledger.operations.OperatorLedger.Resolution
@import io.escapement.ledger.operations.ParkedCall
@import java.util.List
@param Frame frame
@param List<ParkedCall> calls
@param Resolution answer
@param String reason
@template.layout(frame = frame, content = @`
  <p>Apply “${Display.label(answer)}” to <strong>${calls.size() == 1 ? "one call" : calls.size() + " calls"}</strong>?</p>
  <p>
    @for(ParkedCall one : calls)
      <span class="chip">${one.id()}</span>
    @endfor
  </p>
  <form method="post" action="/settle" class="actions">
    @for(ParkedCall one : calls)
      <input type="hidden" name="call" value="${one.task()}/${one.attempt()}">
    @endfor
    <input type="hidden" name="confirmed" value="yes">
    <label>Reason <input name="reason" maxlength="1000" required value="${reason}"></label>
    <button name="answer" value="${answer}">Apply</button>
    <a href="/settle">Go back</a>
  </form>
`)
