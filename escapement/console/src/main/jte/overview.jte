@import io.escapement.console.Chart
@import io.escapement.console.Display
@import io.escapement.console.Frame
@import io.escapement.ledger.TaskState
@import io.escapement.ledger.operations.Problem
@param Frame frame
!{var problems = frame.view().status().problems();}
!{var counts = frame.view().status().counts();}
@template.layout(frame = frame, content = @`
  @if(problems.isEmpty())
    <p class="verdict good">All is well.</p>
  @else
    <p class="verdict ${problems.getFirst().severity() == Problem.Severity.ACT ? "bad" : "warn"}">${problems.getFirst().severity() == Problem.Severity.ACT ? "Action is needed now." : "There are warnings."}</p>
    <ol class="problems">
      @for(Problem one : problems)
        <li class="${one.severity() == Problem.Severity.ACT ? "bad" : "warn"}">
          <p>${Display.capitalized(one.detail())}
            @if(one.since() != null)<small>since @template.time(at = one.since())</small>@endif</p>
          @if(frame.mayAct() && Display.action(one.problem()) != null)
            <p><a href="${Display.problemUrl(one)}">${Display.action(one.problem())}</a></p>
          @else
            <p class="next">${one.nextStep()}</p>
          @endif
        </li>
      @endfor
    </ol>
  @endif
  <section class="charts" aria-label="Charts">
    @for(Chart chart : Chart.all(frame.view().hour()))
      @template.chart(chart = chart)
    @endfor
  </section>
  <h2>Tasks</h2>
  <dl class="figures">
    @for(TaskState state : TaskState.values())
      @if(counts.in(state) > 0)
        <div><dt>${Display.words(state.name())}</dt><dd>${Display.number(counts.in(state))}</dd></div>
      @endif
    @endfor
  </dl>
  @if(counts.tasks().isEmpty())
    <p>No tasks yet. Define a kind, and submit a request:</p>
    <pre>escapement submit examples/demo.jsonl</pre>
  @endif
`)
