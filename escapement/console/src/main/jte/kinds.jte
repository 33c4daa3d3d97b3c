@import io.escapement.console.view.Frame
@import io.escapement.console.view.Rows
@param Frame frame
@param String chosen
<select name="kind" aria-label="Kind">
  <option value="">All kinds</option>
  @for(Rows.KindChannels kind : frame.view().kinds())
    @if(!kind.name().equals(chosen))<option value="${kind.name()}">${kind.name()}</option>@else<option value="${chosen}" selected>${chosen}</option>@endif
  @endfor
  @if(chosen != null && frame.view().kinds().stream().noneMatch(kind -> kind.name().equals(chosen)))<option value="${chosen}" selected>${chosen}</option>@endif
</select>
