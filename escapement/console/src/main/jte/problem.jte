@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.ledger.operations.Problem
@param Frame frame
@param Problem problem
!{var fix = Links.fix(problem);}
<p>${Display.capitalized(problem.detail())}@if(problem.since() != null) <small>since @template.time(at = problem.since())</small>@endif</p>
@if(fix != null && (frame.mayAct() || fix.label().startsWith("See")))
  <p><a href="${fix.url()}">${fix.label()}</a></p>
@else
  <p class="next">${problem.nextStep()}</p>
@endif
