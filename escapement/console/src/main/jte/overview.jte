@import io.escapement.console.view.Activity
@import io.escapement.console.view.Chart
@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.ProblemGroup
@import io.escapement.console.view.Rows
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.operations.Problem
@import io.escapement.ledger.search.TaskSet
@param Frame frame
@param Activity activity = null
!{var view = frame.view();}
!{var problems = view.status().problems();}
!{var groups = ProblemGroup.of(problems, view.status().processes(), view.kinds());}
@template.layout(frame = frame, aside = @`
  <span class="verdict ${groups.isEmpty() ? "good" : groups.getFirst().isCritical() ? "bad" : "warn"}">${ProblemGroup.summary(problems)}</span>
`, content = @`
  <ul class="tiles" aria-label="Tasks">
    @for(TaskSet set : TaskWords.COUNTED)
      <li><a href="${Links.tasks(set)}" class="${view.count(set) > 0 ? set.word() : "none"}"><span>${TaskWords.label(set)}</span> <strong>${Display.number(view.count(set))}</strong></a></li>
    @endfor
  </ul>
  @if(view.status().counts().tasks().isEmpty())
    <p class="notice">No tasks yet. Send some with <code>escapement submit examples/demo.jsonl</code>, or try <code>escapement up --sample</code>.</p>
  @endif
  <div class="overview">
    @if(!groups.isEmpty())
      <section class="trouble" aria-labelledby="problems">
        <h2 id="problems">Problems</h2>
        <ol class="problems">
          @for(ProblemGroup group : groups)
            <li class="${group.isCritical() ? "bad" : "warn"}">
              @template.problem(frame = frame, problem = group.cause())
              @if(!group.effects().isEmpty())
                <details id="${group.cause().problem()} ${group.cause().subject()}" open="${group.hasCriticalEffect()}">
                  <summary>${Display.count(group.effects().size(), "related problem")}</summary>
                  @for(Problem effect : group.effects())
                    <div class="effect">@template.problem(frame = frame, problem = effect)</div>
                  @endfor
                </details>
              @endif
            </li>
          @endfor
        </ol>
      </section>
    @endif
    <section class="activity" aria-label="Charts">
      @if(activity == null)
        <p class="notice bad">There are no charts, because the database does not answer.</p>
      @else
        !{var range = Display.words(activity.range().name());}
        !{long due = view.work().stream().filter(w -> activity.kind() == null || w.kind().equals(activity.kind())).mapToLong(Rows.Work::due).sum();}
        <div class="toolbar">
          <ul class="tabs">
            <li><a href="${Links.url("/", "kind", activity.kind())}" aria-current="${range.equals("hour") ? "true" : null}">Last hour</a></li>
            <li><a href="${Links.url("/", "range", "day", "kind", activity.kind())}" aria-current="${range.equals("day") ? "true" : null}">Last day</a></li>
          </ul>
          <form action="/" data-auto>
            <input type="hidden" name="range" value="${range}">
            @template.kinds(frame = frame, chosen = activity.kind())
            <button>Show</button>
          </form>
        </div>
        <div class="charts">
          @for(Chart chart : activity.charts(due))
            @template.chart(chart = chart, ticks = activity.ticks())
          @endfor
        </div>
      @endif
    </section>
  </div>
`)
