@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Delays
@import io.escapement.console.view.Links
@import io.escapement.ledger.search.TaskSet
@import io.escapement.console.view.Rows
@param Frame frame
@param Delays delays
@param String filter
!{var view = frame.view();}
!{var paused = delays.pauses();}
@template.layout(frame = frame, content = @`
  @if(!paused.isEmpty())
    <h2>Active pauses</h2>
    <ul class="rows">
      @for(Rows.Pause one : paused)
        <li>
          <span><strong>${one.scope()} ${one.name()}</strong> since @template.time(at = one.since())@if(one.reason() != null): ${one.reason()}@endif</span>
          @if(frame.mayAct())
            <form method="post" action="/resume">
              <input type="hidden" name="scope" value="${one.scope()}">
              <input type="hidden" name="name" value="${one.name()}">
              <button>Resume</button>
            </form>
          @endif
        </li>
      @endfor
    </ul>
  @endif
  <form action="/work" class="fields" role="search">
    <label>Queue, kind or channel contains <input name="filter" value="${filter}"></label>
    <span class="buttons"><button>Filter</button></span>
  </form>
  @if(view.work().isEmpty())
    <div class="empty"><p>The backlog is empty.</p></div>
  @else
    <div class="table">
    <table>
      <thead><tr><th>Kind</th><th>Channel</th><th>Queue</th><th class="n">Waiting</th><th class="n">Due</th><th class="n">Running</th><th>Earliest due</th><th>Cause of delay</th><th></th></tr></thead>
      <tbody>
      @for(Rows.Work one : view.work())
        @if((one.queue() + " " + one.kind() + " " + one.channel()).toLowerCase(java.util.Locale.ROOT).contains(filter))
        <tr>
          <td class="first">${one.kind()}</td><td data-label="Channel">${one.channel()}</td><td data-label="Queue">${one.queue()}</td>
          <td data-label="Waiting" class="n">@template.count(number = one.waiting(), url = Links.tasks(TaskSet.WAITING, "kind", one.kind(), "channel", one.channel()))</td>
          <td data-label="Due" class="n">@template.count(number = one.due(), url = Links.tasks(TaskSet.DUE, "kind", one.kind(), "channel", one.channel()))</td>
          <td data-label="Running" class="n">@template.count(number = one.running(), url = Links.tasks(TaskSet.RUNNING, "kind", one.kind(), "channel", one.channel()))</td>
          <td data-label="Earliest due">@template.relative(at = one.oldestDueAt(), now = view.status().readAt())</td>
          <td class="details">${Display.capitalized(delays.of(one))}</td>
          !{boolean stopped = delays.isPaused("kind", one.kind());}
          <td class="controls">@if(frame.mayAct())
            <form method="post" action="${stopped ? "/resume" : "/pause"}">
              <input type="hidden" name="scope" value="kind">
              <input type="hidden" name="name" value="${one.kind()}">
              <button aria-label="${stopped ? "Resume" : "Pause"} ${one.kind()}">${stopped ? "Resume" : "Pause"}</button>
            </form>
          @endif</td>
        </tr>
        @endif
      @endfor
      </tbody>
    </table>
    </div>
  @endif
  @if(frame.mayAct())
    <h2>Pause</h2>
    <form method="post" action="/pause" class="card fields">
      <label>Scope <select name="scope"><option>kind</option><option>channel</option><option>queue</option><option>tenant</option></select></label>
      <label>Name <input name="name" required></label>
      <label class="wide">Reason <input name="reason" maxlength="1000"></label>
      <span class="buttons"><button>Pause</button></span>
    </form>
  @endif
`)
