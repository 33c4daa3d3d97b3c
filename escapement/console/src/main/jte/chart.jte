@import io.escapement.console.view.Chart
@import io.escapement.console.view.Display
@import java.time.Instant
@import java.util.List
@param Chart chart
@param List<Instant> ticks
<figure class="chart ${chart.style()}">
  <figcaption>${chart.title()}</figcaption>
  <p><a href="${chart.url()}"><strong>${chart.headline()}</strong></a> <small>${chart.note()}</small></p>
  <div class="plot">
    <div class="y">@for(String label : chart.axis())<span>${label}</span>@endfor</div>
    <svg viewBox="0 0 ${chart.bars().size()} 100" preserveAspectRatio="none" role="img" aria-label="${chart.title()}: ${chart.headline()} ${chart.note()}">
      <path d="M0 0H99M0 50H99"/>
      @for(int i = 0; i < chart.bars().size(); i++)
        !{var bar = chart.bars().get(i);}
        @if(!bar.text().isEmpty())
          <g data-at="${bar.at().toString()}"><title>${Display.clock(bar.at())} UTC: ${bar.text()}</title><rect class="hover" x="${i}" width="1" height="100"/><rect class="bar" x="${i}.1" y="${100 - bar.height()}" width=".8" height="${bar.height()}"/>@if(bar.inner() > 0)<rect class="inner" x="${i}.1" y="${100 - bar.inner()}" width=".8" height="${bar.inner()}"/>@endif</g>
        @endif
      @endfor
    </svg>
    <div class="x">@for(Instant tick : ticks)<time datetime="${tick.toString()}" data-clock>${Display.clock(tick)}</time>@endfor</div>
  </div>
</figure>
