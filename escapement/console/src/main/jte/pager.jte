@param String first
@param String next
@if(!first.isEmpty() || !next.isEmpty())
  <p class="pager">
    @if(!first.isEmpty())<a href="${first}">First page</a>@endif
    @if(!next.isEmpty())<a href="${next}" rel="next">Next page</a>@endif
  </p>
@endif
