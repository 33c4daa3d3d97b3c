@import io.escapement.console.view.Display
@import io.escapement.console.view.TaskWords
@import io.escapement.ledger.search.ListedStatus
@param ListedStatus status
<span class="state ${Display.words(status.name())}">${TaskWords.label(status)}</span>