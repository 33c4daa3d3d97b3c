@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.TaskDetails
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.operations.HistoryEntry
@import io.escapement.ledger.search.TaskSet
@import io.escapement.ledger.search.ListedStatus
@import java.time.Instant
@import java.util.List
@param Frame frame
@param String source
@param String id
@param List<TaskDetails> tasks
@param int allTasks
@param List<HistoryEntry> events
@param Instant now
@template.layout(frame = frame, content = @`
  @if(tasks.isEmpty() && !events.isEmpty())
    <section class="card">
      <dl class="facts">
        <div><dt>State</dt><dd>${Display.capitalized(Display.event(events.getLast().event()))}; it has no task</dd></div>
        <div><dt>Source</dt><dd>${source}</dd></div>
      </dl>
    </section>
  @endif
  @for(TaskDetails one : tasks)
    !{var task = one.task();}
    <section class="card task" aria-label="Task ${task.task()}">
      <dl class="facts">
        <div><dt>State</dt><dd>@template.status(status = task.status())</dd></div>
        <div><dt>Kind</dt><dd><a href="${Links.tasks(TaskSet.ALL, "kind", task.kind())}">${task.kind()}</a></dd></div>
        <div><dt>Tenant</dt><dd><a href="${Links.tasks(TaskSet.ALL, "tenant", task.tenant())}">${task.tenant()}</a></dd></div>
        @if(task.at() != null)<div><dt>${TaskWords.timeLabel(task.status())}</dt><dd>@template.time(at = task.at()) <small>${Display.relative(task.at(), now)}</small></dd></div>@endif
        <div><dt>Source</dt><dd>${task.source()}</dd></div>
        @if(task.key() != null)<div><dt>Key</dt><dd><a href="${Links.tasks(TaskSet.ALL, "tenant", task.tenant(), "key", task.key())}">${task.key()}</a></dd></div>@endif
        @if(task.subject() != null && task.key() == null)<div><dt>Subject</dt><dd><a href="${Links.tasks(TaskSet.ALL, "tenant", task.tenant(), "subject", task.subject())}">${task.subject()}</a></dd></div>@endif
        @if(task.topic() != null)<div><dt>Topic</dt><dd><a href="${Links.tasks(TaskSet.ALL, "topic", task.topic())}">${task.topic()}</a></dd></div>@endif
        @if(task.targetKey() != null)<div><dt>Target key</dt><dd><a href="${Links.tasks(TaskSet.ALL, "tenant", task.tenant(), "topic", task.topic(), "key", task.targetKey())}">${task.targetKey()}</a></dd></div>@endif
        @if(!task.channel().equals("local"))<div><dt>Channel</dt><dd>${task.channel()}</dd></div>@endif
        <div><dt>Task</dt><dd>${task.task()}</dd></div>
      </dl>
      @if(!one.waitsFor().isEmpty())<p class="why">${one.waitsFor()}.</p>@endif
      @if(task.copyId() != null)<p class="why">It was retried as a new task of <a href="${Links.request(task.source(), task.copyId())}">${task.copyId()}</a>.</p>@endif
      @if(task.cancelRequested() && !task.status().isFinished())<p class="why">Its cancellation is requested.</p>@endif
      @if(frame.mayAct())
        <div class="buttons">
          @template.buttons(task = task, back = Links.request(source, id))
          <a href="/payload?task=${task.task()}" data-inline>Show the payload</a>
          @if(task.status() == ListedStatus.DONE)<a href="/result?task=${task.task()}" data-inline>Show the result</a>@endif
        </div>
      @endif
    </section>
    @if(!one.attempts().isEmpty() || task.status() == ListedStatus.RUNNING)
      <h2>Attempts@if(tasks.size() > 1) of task ${task.task()}@endif</h2>
      @template.attempts(task = task, attempts = one.attempts(), now = now)
    @endif
  @endfor
  @if(allTasks > tasks.size())
    <p><a href="${Links.tasks(TaskSet.ALL, "source", source, "id", id)}">List all ${Display.number(allTasks)} tasks</a></p>
  @endif
  <h2>Events</h2>
  <ol class="history">
    @for(HistoryEntry one : events.subList(Math.max(0, events.size() - 100), events.size()))
      <li>
        <span class="when">@if(one.at() != null)@template.time(at = one.at())@endif</span>
        <div>
          <strong>${Display.capitalized(Display.event(one.event()))}</strong>
          @if(one.task() != null && tasks.size() > 1)<small>task ${one.task()}</small>@endif
          @if(one.detail() != null)<p>${Display.eventDetail(one.detail())}</p>@endif
        </div>
      </li>
    @endfor
  </ol>
`)
