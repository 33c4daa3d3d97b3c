@import io.escapement.console.Chart
@param Chart chart
<figure class="chart">
  <figcaption>${chart.title()} <small>${chart.window()}</small></figcaption>
  <strong>${chart.latest()}</strong>
  <svg viewBox="0 -2 300 64" preserveAspectRatio="none" role="img" aria-label="${chart.title()}: now ${chart.latest()}, maximum ${chart.top()}">
    <polyline points="${chart.points()}"/>
  </svg>
  <small>maximum ${chart.top()}</small>
</figure>
