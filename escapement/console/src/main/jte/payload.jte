@import io.escapement.console.Frame
@param Frame frame
@param String text
@template.layout(frame = frame, content = @`
  @if(text.isEmpty())
    <p>The payload is empty, or the task no longer exists.</p>
  @else
    <pre>${text}</pre>
  @endif
`)
