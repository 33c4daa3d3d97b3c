@import io.escapement.console.view.Display
@param long number
@param String url
@if(number == 0)0@else<a href="${url}">${Display.number(number)}</a>@endif