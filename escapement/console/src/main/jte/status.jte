@import io.escapement.console.view.Display
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.search.TaskStatus
@param TaskStatus status
<span class="state ${Display.words(status.name())}">${TaskWords.label(status)}</span>