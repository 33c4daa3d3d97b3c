@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.operations.TaskChange
@import io.escapement.ledger.search.TaskFilter
@import io.escapement.ledger.search.TaskPage
@import io.escapement.ledger.search.TaskSet
@import io.escapement.ledger.search.TaskSummary
@import java.time.Instant
@param Frame frame
@param TaskFilter filter
@param TaskPage page
@param String after
@param boolean cutShort
@param Instant now
!{boolean filtered = !filter.equals(TaskFilter.of(filter.state()));}
!{var changes = frame.mayAct() ? TaskWords.changes(page.tasks()) : java.util.List.<TaskChange>of();}
!{boolean records = page.tasks().stream().anyMatch(task -> task.topic() != null);}
!{var timeLabel = TaskWords.timeLabel(page.tasks());}
!{boolean errors = page.tasks().stream().anyMatch(task -> task.outcome() != null && !Display.cssClass(task.outcome()).equals("good"));}
@template.layout(frame = frame, content = @`
  <ul class="tabs" aria-label="States">
    @for(TaskSet set : TaskWords.tabs(filter.state()))
      !{var count = filtered ? null : frame.view().count(set);}
      <li><a href="${Links.tasks(filter.in(set), null)}" aria-current="${set == filter.state() ? "true" : null}">${TaskWords.label(set)}@if(count != null) <small>${Display.number(count)}</small>@endif</a></li>
    @endfor
  </ul>
  <form action="/tasks" class="fields" role="search">
    <input type="hidden" name="state" value="${filter.state().word()}">
    <label>Kind @template.kinds(frame = frame, chosen = filter.kind())</label>
    <label>Tenant <input name="tenant" value="${filter.tenant()}"></label>
    <label>Source <input name="source" value="${filter.source()}"></label>
    <label>Id begins with <input name="id" value="${filter.idPrefix()}"></label>
    <label>Subject <input name="subject" value="${filter.subject()}"></label>
    <label>Key <input name="key" value="${filter.key()}"></label>
    <label>Topic <input name="topic" value="${filter.topic()}"></label>
    @if(filter.channel() != null)<label>Channel <input name="channel" value="${filter.channel()}"></label>@endif
    @if(filter.failure() != null)<label>Failure <input name="failure" value="${filter.failure()}"></label>@endif
    <span class="buttons"><button>Filter</button>@if(filtered) <a href="${Links.tasks(filter.state())}">Clear</a>@endif</span>
  </form>
  @if(!page.tasks().isEmpty())
    <form method="post" action="/tasks" id="selection">
      <input type="hidden" name="back" value="${Links.tasks(filter, after)}">
      @for(var field : Links.fields(filter).entrySet())
        <input type="hidden" name="${field.getKey()}" value="${field.getValue()}">
      @endfor
      @if(!changes.isEmpty())
        <div class="buttons bulk">
          <button disabled hidden></button><%-- Enter presses the first button: none of the changes --%>
          @for(TaskChange change : changes)
            <button name="change" value="${change}" class="${change == TaskChange.CANCEL ? "danger" : null}">${TaskWords.label(change)}</button>
          @endfor
          <label hidden><input type="checkbox" data-select-page> Select this page</label>
          @if(page.next() != null || !after.isEmpty() || changes.contains(TaskChange.CANCEL))
            <label><input type="checkbox" name="all" value="yes"> Select all matching tasks (at most 1,000)</label>
          @endif
        </div>
      @endif
      <div class="table">
      <table class="tasks">
        <thead><tr><th>Request</th><th>State</th><th>Kind</th>@if(records)<th>Topic</th>@endif<th>Tenant</th><th class="n">Attempt</th><th>${timeLabel}</th>@if(errors)<th>Last error</th>@endif</tr></thead>
        <tbody>
        @for(TaskSummary task : page.tasks())
          <tr>
            <td class="request">
              @if(!changes.isEmpty())<input type="checkbox" name="task" value="${TaskWords.key(task)}" aria-label="Select ${task.id()}">@endif
              <div><a href="${Links.request(task.source(), task.id())}">${task.id()}</a> <small>${task.source()}@if(task.key() != null && task.topic() == null), key ${task.key()}@elseif(task.subject() != null && task.topic() == null), subject ${task.subject()}@endif</small></div>
            </td>
            <td class="when">@template.status(status = task.status())@if(task.copyId() != null) <small><a href="${Links.request(task.source(), task.copyId())}">retried</a></small>@endif</td>
            <td>${task.kind()}@if(!task.channel().equals("local") && task.topic() == null) <small>${task.channel()}</small>@endif</td>
            @if(records)<td data-label="Topic">${task.topic()}@if(task.targetKey() != null) <small>key ${task.targetKey()}</small>@endif</td>@endif
            <td data-label="Tenant">${task.tenant()}</td>
            <td class="n" data-label="Attempt">${task.attempt()}</td>
            <td class="when" data-label="${TaskWords.timeLabel(task.status())}">@template.relative(at = task.at(), now = now)</td>
            @if(errors)
              <td class="error">@if(task.outcome() != null && !Display.cssClass(task.outcome()).equals("good"))<code title="${task.detail()}">${Display.orEmpty(task.detail()).isEmpty() ? Display.event(task.outcome()) : Display.withoutPackage(task.detail())}</code>@endif</td>
            @endif
          </tr>
        @endfor
        </tbody>
      </table>
      </div>
    </form>
  @elseif(!cutShort)
    <div class="empty">
      <p>No ${after.isEmpty() ? "" : "more "}${filter.state() == TaskSet.ALL ? "" : filter.state().word() + " "}tasks${filtered ? " match" : ""}.</p>
      @if(filtered && filter.state() != TaskSet.ALL)<p><a href="${Links.tasks(filter.in(TaskSet.ALL), null)}">Search in all states</a></p>@endif
      @if(filter.idPrefix() != null)
        <p>A request that was refused, or is not decided yet, has no task. <a href="${Links.request(Display.orEmpty(filter.source()), filter.idPrefix())}">Look up exactly this id</a></p>
      @endif
    </div>
  @endif
  @if(cutShort)
    <p class="notice warn">This search has stopped after 10,000 tasks, and more may match. <a href="${Links.tasks(filter, page.next())}">Search further</a>, or add a kind or tenant.</p>
  @endif
  @template.pager(first = after.isEmpty() ? "" : Links.tasks(filter, null), next = page.next() == null || cutShort ? "" : Links.tasks(filter, page.next()))
`)
