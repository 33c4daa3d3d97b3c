@import io.escapement.console.view.Display
@import io.escapement.console.view.Frame
@import io.escapement.console.view.Rows
@import io.escapement.ledger.operations.ReportedProcess
@param Frame frame
!{var view = frame.view();}
!{var now = view.status().readAt();}
@template.layout(frame = frame, content = @`
  @for(Rows.Slot one : view.slots())
    <dl class="card facts">
      <div><dt>Relay connected</dt><dd>${one.active() ? "yes" : "no"}</dd></div>
      <div><dt>Relay lag</dt><dd>${Display.lag(one, view.logPerSecond())}</dd></div>
      <div><dt>Retained WAL</dt><dd>${Display.bytes(one.keptBytes())}</dd></div>
      <div><dt>Without a relay, the slot is lost in</dt><dd>${Display.slotLostIn(one, view.logPerSecond())}</dd></div>
    </dl>
  @endfor
  @if(!view.status().kafka())
    <p class="notice">This ledger runs without Kafka, so it needs no relay.</p>
  @elseif(view.slots().isEmpty())
    <p class="notice bad">No relay has run yet, so no receipts or outcomes are published. Start one: <code>escapement relay</code>, or an application with <code>escapement.server.enabled=true</code>.</p>
  @endif
  @if(!view.status().processes().isEmpty())
  <div class="table">
  <table>
    <thead><tr><th>Process</th><th>State</th><th class="n">Owns</th><th>Uptime</th><th>Version</th><th>Errors, limits, outages</th></tr></thead>
    <tbody>
    @for(ReportedProcess one : view.status().processes())
      <tr>
        <td class="first">${one.role()} <small>${one.pid()} on ${one.host()}</small></td>
        <td data-label="State" class="${one.state().equals("SILENT") ? "bad" : null}">${Display.words(one.state())}@if(one.state().equals("SILENT")) since @template.time(at = one.seenAt())@endif</td>
        <td data-label="Owns" class="n">${one.owned()}</td>
        <td data-label="Uptime">${Display.duration(java.time.Duration.between(one.startedAt(), now))}</td>
        <td data-label="Version">${one.version()}</td>
        <td class="details">
          @for(String text : one.troubles())<p class="bad">${text}</p>@endfor
          @for(String text : one.limits())<p>limit reached: ${text}</p>@endfor
          @for(String text : one.outages())<p>outage: ${text}</p>@endfor
        </td>
      </tr>
    @endfor
    </tbody>
  </table>
  </div>
  @endif
`)
