package io.tidemark.server.http.gateway;

/** Signals a malformed request. The message is returned to the client. */
final class BadRequestException extends Exception {
  private static final long serialVersionUID = 1;

  BadRequestException(String message) {
    super(message, null, false, false);
  }
}
