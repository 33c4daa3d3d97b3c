@param String message
@param String result
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>Escapement</title>
  <link rel="stylesheet" href="/style.css">
</head>
<body>
<main id="main">
  @if(!result.isEmpty())<p class="notice" role="status">${result}</p>@endif
  <p class="notice bad" role="alert">${message}</p>
  <p><a href="/">Back to the overview</a></p>
</main>
</body>
</html>
