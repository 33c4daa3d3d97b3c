@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.console.view.Rows
@import io.escapement.ledger.search.TaskSet
@import java.util.List
@param Frame frame
@param List<Rows.Limit> limits
@param String here
@param String next
@template.layout(frame = frame, content = @`
  @if(limits.isEmpty())
    <div class="empty"><p>No limits are set.</p><p>A limit bounds the concurrency or the rate of a kind, channel or tenant, over all dispatchers.</p></div>
  @endif
  @for(Rows.Limit one : limits)
    <section class="card limit">
      <dl class="facts">
        <div><dt>${Display.capitalized(one.scope())}</dt><dd><strong>${one.name()}</strong></dd></div>
        <div><dt>State</dt><dd>@if(one.reached())<a class="plain" href="${Links.tasks(TaskSet.DUE, one.scope(), one.name())}"><span class="state blocked">${one.isFull() ? "Reached" : "Reached just now"}</span></a>@else<span class="state active">Has room</span>@endif</dd></div>
        @if(one.concurrency() != null && one.running() != null)
          <div><dt>Concurrency</dt><dd><meter aria-label="Concurrency used" max="${one.concurrency()}" value="${one.running()}"></meter> <a href="${Links.tasks(TaskSet.RUNNING, one.scope(), one.name())}">${Display.number(one.running())} of ${Display.number(one.concurrency())} running</a></dd></div>
        @endif
        @if(one.rate() != null && one.burst() != null && one.tokens() != null)
          <div><dt>Rate</dt><dd>${Display.number(one.rate())} per ${Display.period(one.per())}</dd></div>
          <div><dt>Burst</dt><dd><meter aria-label="Burst used" max="${one.burst()}" value="${one.burst() - one.tokens()}"></meter> ${Display.number(one.burst() - one.tokens())} of ${Display.number(one.burst())} used</dd></div>
        @endif
        <div><dt>Set by</dt><dd>${one.declaredBy() == null ? "an operator" : "the application " + one.declaredBy()}</dd></div>
      </dl>
      @if(frame.mayAct())
        <details id="limit ${one.scope()} ${one.name()}">
          <summary>Change</summary>
          <form method="post" action="/limit" class="fields">
            <input type="hidden" name="scope" value="${one.scope()}">
            <input type="hidden" name="name" value="${one.name()}">
            <input type="hidden" name="back" value="${here}">
            @template.limitFields(limit = one)
            <span class="buttons"><button>Save</button> <button name="remove" value="yes" class="danger">Remove</button></span>
          </form>
          @if(one.declaredBy() != null)<p><small>A saved limit overrides the application's. A removed one returns at its next start.</small></p>@endif
        </details>
      @endif
    </section>
  @endfor
  @template.pager(first = here.contains("after=") ? "/limits" : "", next = next)
  @if(frame.mayAct())
    <h2>Add a limit</h2>
    <form method="post" action="/limit" class="card fields" id="new-limit">
      <label>Scope <select name="scope"><option>kind</option><option>channel</option><option>tenant</option></select></label>
      <label>Name <input name="name" required></label>
      @template.limitFields()
      <span class="buttons"><button name="add" value="yes">Add</button></span>
    </form>
  @endif
`)
