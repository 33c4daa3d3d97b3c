package io.escapement.console;

/** A request that is answered with an error. */
final class HttpError extends Exception {
  private static final long serialVersionUID = 1L;

  private final int status;

  HttpError(int status, String message) {
    super(message, null, false, false);
    this.status = status;
  }

  static HttpError notFound() {
    return new HttpError(404, "Page not found.");
  }

  int status() {
    return status;
  }
}
