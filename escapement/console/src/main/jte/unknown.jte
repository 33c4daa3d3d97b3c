@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import java.util.List
@param Frame frame
@param String source
@param String id
@param List<String> sources
@template.layout(frame = frame, content = @`
  @if(sources.size() > 1)
    <p>Several sources have a request with this id:</p>
    <ul>
      @for(String one : sources)
        <li><a href="${Links.request(one, id)}">${one}</a></li>
      @endfor
    </ul>
  @else
    @if(!id.isEmpty())
      <p class="notice warn">The ledger does not know this request${source.isEmpty() ? "" : " from " + source}.</p>
      @if(source.isEmpty())<p>Enter its source too, if you know it. Only 1,000 sources are searched.</p>@endif
      <p>Check that the id is complete. Otherwise the request never arrived, was refused (its receipt says why), or was deleted after the replay window.</p>
    @endif
    <form action="/request" class="fields">
      <label>Id <input name="id" value="${id}" required></label>
      <label>Source <input name="source" value="${source}"></label>
      <span class="buttons"><button>Look up</button></span>
    </form>
  @endif
`)
