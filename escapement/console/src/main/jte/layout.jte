@import gg.jte.Content
@import io.escapement.console.Frame
@param Frame frame
@param Content content
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${frame.title()} - Escapement</title>
  <link rel="stylesheet" href="/style.css">
  <link rel="icon" href="/icon.svg">
  <script src="/script.js" defer></script>
</head>
<body>
<a class="skip" href="#main">Skip to content</a>
<header>
  <nav aria-label="Pages">
    @for(Frame.Link link : frame.links())
      <a href="${link.path()}" aria-current="${link.path().equals(frame.path()) ? "page" : null}">${link.name()}@if(link.count() > 0) <b class="count">${link.count()}</b>@endif</a>
    @endfor
  </nav>
  <form class="search" action="/request" role="search">
    <input name="id" placeholder="request id" aria-label="Request id" required>
    <input name="source" placeholder="source (optional)" aria-label="Source (optional)">
    <button>Find</button>
  </form>
</header>
<main id="main">
  @if(frame.message() != null)
    <p class="notice good" role="status">${frame.message()}</p>
  @endif
  @if(frame.view().problem() != null)
    <p class="notice bad" role="alert">This data is stale: ${frame.view().problem()}</p>
  @endif
  <h1>${frame.title()}</h1>
  ${content}
</main>
<footer>
  Updated @template.time(at = frame.view().status().readAt()). You are ${frame.person()}.@if(!frame.mayAct()) The console is read-only, because <code>console.operator-user</code> is not set.@endif
</footer>
</body>
</html>
