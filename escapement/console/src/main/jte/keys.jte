@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.Rows
@import io.escapement.ledger.search.TaskSet
@import java.time.Duration
@import java.time.Instant
@import java.util.List
@param Frame frame
@param List<Rows.BlockedKey> keys
@param String here
@param String next
@param Instant now
@template.layout(frame = frame, content = @`
  @if(keys.isEmpty())
    <div class="empty"><p>No key is blocked.</p><p>The tasks of a key run one at a time. A key is blocked while its first task holds up one that is due.</p></div>
  @else
    <p>The first task of each key holds up one that is due. The key goes on when that task has finished or is cancelled.</p>
    <div class="table">
    <table>
      <thead><tr><th>Key</th><th>Kind</th><th>First task</th><th>Its state</th><th>Blocked for</th>@if(frame.mayAct())<th></th>@endif</tr></thead>
      <tbody>
      @for(Rows.BlockedKey one : keys)
        !{var head = one.head();}
        !{var key = head.targetKey() == null ? head.key() : head.targetKey();}
        <tr>
          <td class="first"><a href="${Links.tasks(TaskSet.OUTSTANDING, "tenant", head.tenant(), "topic", head.targetKey() == null ? null : head.topic(), "key", key)}">${key}</a> <small>${head.tenant()}@if(head.topic() != null), ${head.topic()}@endif</small></td>
          <td data-label="Kind">${head.kind()}</td>
          <td data-label="First task"><a href="${Links.request(head.source(), head.id())}">${head.id()}</a></td>
          <td data-label="Its state"><span class="state ${Display.words(one.reason())}">${Display.capitalized(Display.words(one.reason()))}</span></td>
          <td data-label="Blocked for">${Display.duration(Duration.between(one.since(), now))}</td>
          @if(frame.mayAct())<td class="controls">@template.buttons(task = head, back = here)</td>@endif
        </tr>
      @endfor
      </tbody>
    </table>
    </div>
  @endif
  @template.pager(first = here.contains("after=") ? "/keys" : "", next = next)
`)
