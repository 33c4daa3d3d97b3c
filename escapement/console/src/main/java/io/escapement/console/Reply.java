package io.escapement.console;

import java.util.Map;

/** The response to a browser's request. */
sealed interface Reply {

  /**
   * The template is in {@code src/main/jte}, and escapes what it shows.
   *
   * @param live whether the browser requests it again every few seconds
   */
  record Page(String title, String template, Map<String, Object> parameters, boolean live)
      implements Reply {

    Page(String title, String template, Map<String, Object> parameters) {
      this(title, template, parameters, true);
    }

    Page still() {
      return new Page(title, template, parameters, false);
    }
  }

  /** The next page shows the message once. */
  record Redirect(String path, String message, boolean succeeded) implements Reply {

    Redirect(String path, String message) {
      this(path, message, true);
    }
  }
}
