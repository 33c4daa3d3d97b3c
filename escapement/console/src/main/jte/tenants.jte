@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Links
@import io.escapement.ledger.search.TaskSet
@import io.escapement.console.view.Rows
@import java.util.List
@param Frame frame
@param List<Rows.Tenant> tenants
@param String prefix
@template.layout(frame = frame, content = @`
  <form action="/tenants" class="fields" role="search">
    <label>Name begins with <input name="tenant" value="${prefix}"></label>
    <span class="buttons"><button>Filter</button></span>
  </form>
  @if(tenants.isEmpty())
    <div class="empty"><p>No tenants found.</p><p>A tenant appears here after its first request.</p></div>
  @else
    <p>Sorted by budget used. When a tenant's budget is full, its requests are refused or wait.</p>
    <div class="table">
    <table>
      <thead><tr><th>Tenant</th><th>Budget used</th><th class="n">Tasks</th><th class="n">Bytes</th><th class="n">Finished per second</th><th>Accepts requests</th><th>Task limit</th></tr></thead>
      <tbody>
      @for(Rows.Tenant one : tenants)
        <tr>
          <td class="first"><a href="${Links.tasks(TaskSet.ALL, "tenant", one.tenant())}">${one.tenant()}</a></td>
          <td data-label="Budget used"><meter aria-label="${one.tenant()}" min="0" max="100" high="95" value="${one.percent()}">${one.percent()} %</meter> ${one.percent()} %</td>
          <td data-label="Tasks" class="n">@template.count(number = one.usedTasks(), url = Links.tasks(TaskSet.OUTSTANDING, "tenant", one.tenant()))</td>
          <td data-label="Bytes" class="n">${Display.bytes(one.usedBytes())} of ${Display.bytes(one.maxBytes())}</td>
          <td data-label="Finished per second" class="n">${Display.rate(one.drainRate())}</td>
          <td data-label="Accepts requests">${Display.acceptsRequests(one)}</td>
          <td data-label="Task limit" class="controls">
            @if(frame.mayAct())
              <form method="post" action="/tenant">
                <input type="hidden" name="tenant" value="${one.tenant()}">
                <input name="tasks" type="number" min="0" required value="${one.maxTasks()}" aria-label="Limit of ${one.tenant()}">
                <button aria-label="Change the limit of ${one.tenant()}">Change</button>
              </form>
            @else
              ${Display.number(one.maxTasks())}
            @endif
          </td>
        </tr>
      @endfor
      </tbody>
    </table>
    </div>
  @endif
`)
