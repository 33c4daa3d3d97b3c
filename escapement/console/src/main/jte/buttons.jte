@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.operations.TaskChange
@import io.escapement.ledger.search.ListedStatus
@import io.escapement.ledger.search.TaskSummary
@import java.util.List
@param TaskSummary task
@param String back
<div class="buttons">
  @if(task.status() == ListedStatus.PARKED)<a class="button" href="/settle?task=${task.task()}">Resolve the call</a>@endif
  <form method="post" action="/tasks">
    <input type="hidden" name="task" value="${TaskWords.key(task)}">
    <input type="hidden" name="back" value="${back}">
    @for(TaskChange change : TaskWords.changes(List.of(task)))
      <button name="change" value="${change}" class="${change == TaskChange.CANCEL ? "danger" : null}">${TaskWords.label(change)}</button>
    @endfor
  </form>
</div>
