@import io.escapement.console.view.Frame
@import io.escapement.ledger.operations.PayloadText
@param Frame frame
@param PayloadText payload
@param boolean result
@template.layout(frame = frame, content = @`
  <div class="payload">
    <p><small>${result ? "Result" : "Payload"}</small></p>
    @if(payload.stored().isEmpty())
      <p>The ${result ? "result" : "payload"} is empty, or the task no longer exists.</p>
    @else
      <pre>${payload.formatted()}</pre>
      @if(payload.cut())<p><small>Only the first 16 KiB are shown.</small></p>@endif
      @if(!payload.formatted().equals(payload.stored()))
        <details><summary>As it is stored</summary><pre>${payload.stored()}</pre></details>
      @endif
    @endif
  </div>
`)
