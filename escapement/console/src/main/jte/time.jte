@import io.escapement.console.view.Display
@import java.time.Instant
@param Instant at
<time datetime="${at.toString()}" title="${at.toString()}">${Display.time(at)}</time>