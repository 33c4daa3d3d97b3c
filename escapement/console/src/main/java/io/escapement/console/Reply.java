package io.escapement.console;

import java.util.Map;

/** The response to a browser's request. */
sealed interface Reply {

  /** The template is in {@code src/main/jte}, and escapes what it shows. */
  record Page(String title, String template, Map<String, Object> parameters) implements Reply {}

  /** The next page shows the message once. */
  record Redirect(String path, String message) implements Reply {}
}
