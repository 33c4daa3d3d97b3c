@import io.escapement.console.view.Display
@import java.time.Instant
@param Instant at
@param Instant now
@if(at == null)–@else<time datetime="${at.toString()}" title="${Display.time(at)}" data-relative>${Display.relative(at, now)}</time>@endif