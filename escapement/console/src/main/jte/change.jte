@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.operations.TaskChange
@import io.escapement.ledger.search.TaskSummary
@import java.util.List
@import java.util.Map
@param Frame frame
@param TaskChange change
@param List<TaskSummary> tasks
@param int skipped
@param boolean more
@param long undecided
@param Map<String, String> filter
@param String back
!{int named = Math.min(20, tasks.size());}
@template.layout(frame = frame, content = @`
  <form method="post" action="/tasks" class="card confirm">
    <p>
      @for(TaskSummary task : tasks.subList(0, named))
        <span class="chip">${task.id()}</span>
      @endfor
      @if(tasks.size() > named)and ${Display.number(tasks.size() - named)} more@endif
    </p>
    @for(String text : TaskWords.consequences(change, tasks))<p>${text}</p>@endfor
    @if(skipped > 0)<p>${Display.count(skipped, "other selected task")} will stay unchanged: this does not apply in that state.</p>@endif
    @if(undecided > 0)
      <p>This also cancels ${Display.count(undecided, "matching request")} without a task yet, such as those that wait for a budget, and whatever else matches when you confirm.</p>
      <input type="hidden" name="undecided" value="yes">
      @for(var field : filter.entrySet())
        <input type="hidden" name="${field.getKey()}" value="${field.getValue()}">
      @endfor
    @endif
    @if(more)<p>More tasks may match. To reach them, repeat this, or use the command line.</p>@endif
    @for(TaskSummary task : tasks)
      <input type="hidden" name="task" value="${TaskWords.key(task)}">
    @endfor
    <input type="hidden" name="change" value="${change}">
    <input type="hidden" name="back" value="${back}">
    <input type="hidden" name="confirmed" value="yes">
    <div class="fields">
      <label class="wide">Reason <input name="reason" maxlength="1000" required autofocus placeholder="for the audit log"></label>
      <span class="buttons">
        <button class="${change == TaskChange.CANCEL ? "danger" : "primary"}">${change == TaskChange.RUN_NOW ? "Run" : TaskWords.label(change)} ${Display.count(tasks.size(), "task")}${change == TaskChange.RUN_NOW ? " now" : ""}</button>
        <a href="${back}">Go back</a>
      </span>
    </div>
  </form>
`)
