package io.tidemark.mvcc.model;

/** An answer would take more memory than one may. Nothing was changed. */
public final class ResponseTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public ResponseTooLargeException(long maxBytes) {
    super("an answer may have " + maxBytes + " bytes");
  }
}
