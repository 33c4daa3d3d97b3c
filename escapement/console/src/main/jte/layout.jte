@import io.escapement.console.view.Frame
@import gg.jte.Content
@param Frame frame
@param Content content
@param Content aside = null
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${frame.title()} - ${frame.ledger().database()} - Escapement</title>
  <link rel="stylesheet" href="/style.css">
  <link rel="icon" href="/icon.svg">
  <script src="/script.js" defer></script>
</head>
<body data-live="${frame.live() ? "yes" : null}">
<a class="skip" href="#main">Skip to content</a>
<header>
  <a class="brand" href="/"><img src="/icon.svg" alt="" width="24" height="24">Escapement</a>
  <span class="ledger" title="The ledger's database and server"><small>Ledger</small> ${frame.ledger().database()} <small class="hosts">on ${frame.ledger().hosts()}</small></span>
  <form class="search" action="/tasks" role="search">
    <input type="hidden" name="state" value="all">
    <input name="id" placeholder="Id, or its beginning" aria-label="Request id, or its beginning" required>
    <button>Search</button>
  </form>
  <nav aria-label="Pages">
    @for(Frame.Link link : frame.links())
      <a href="${link.path()}" aria-current="${link.current() ? "page" : null}">${link.name()}@if(link.count() > 0) <b class="count">${link.count()}</b>@endif</a>
    @endfor
  </nav>
</header>
<main id="main">
  @if(frame.message() != null)
    <p class="notice ${frame.message().succeeded() ? "good" : "warn"}" role="status">${frame.message().text()}</p>
  @endif
  @if(frame.view().problem() != null)
    <p class="notice bad" role="alert">This data is stale: ${frame.view().problem()}</p>
  @endif
  <div class="heading"><h1>${frame.title()}</h1>${aside}</div>
  ${content}
</main>
<footer>
  Status as of @template.time(at = frame.view().status().readAt()). You are ${frame.person()}.@if(!frame.mayAct()) The console is read-only, because <code>console.operator-user</code> is not set.@endif
</footer>
</body>
</html>
