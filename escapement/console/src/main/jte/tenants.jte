@import io.escapement.console.Display
@import io.escapement.console.Frame
@import io.escapement.console.Rows
@import java.util.List
@param Frame frame
@param List<Rows.Tenant> tenants
@param String prefix
@template.layout(frame = frame, content = @`
  <form action="/tenants" class="filter" role="search">
    <label>Name starts with <input name="tenant" value="${prefix}"></label> <button>Filter</button>
  </form>
  @if(tenants.isEmpty())
    <p>No tenants found. A tenant appears here after its first request.</p>
  @else
    <p>Sorted by budget used. When a tenant's budget is full, its requests are refused or wait.</p>
    <div class="table">
    <table>
      <thead><tr><th>Tenant</th><th>Budget used</th><th class="n">Tasks</th><th class="n">Bytes</th><th class="n">Finished per second</th><th>Accepts requests</th><th>Task limit</th></tr></thead>
      <tbody>
      @for(Rows.Tenant one : tenants)
        <tr>
          <td data-label="Tenant">${one.tenant()}</td>
          <td data-label="Budget used"><meter aria-label="${one.tenant()}" min="0" max="100" high="95" value="${one.percent()}">${one.percent()} %</meter> ${one.percent()} %</td>
          <td data-label="Tasks" class="n">${Display.number(one.usedTasks())}</td>
          <td data-label="Bytes" class="n">${Display.bytes(one.usedBytes())} of ${Display.bytes(one.maxBytes())}</td>
          <td data-label="Finished per second" class="n">${Display.rate(one.drainRate())}</td>
          <td data-label="Accepts requests">${Display.acceptsRequests(one)}</td>
          <td data-label="Task limit">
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
