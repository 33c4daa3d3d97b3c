@import io.escapement.console.Display
@import java.time.Instant
@param Instant at
<time datetime="${at.toString()}" title="${at.toString()}">${Display.time(at)}</time>