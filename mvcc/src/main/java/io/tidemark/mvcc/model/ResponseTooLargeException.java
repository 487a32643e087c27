package io.tidemark.mvcc.model;

/** Thrown if a response would exceed its size limit. The store is unchanged. */
public final class ResponseTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public ResponseTooLargeException(long maxBytes) {
    super("response exceeds the limit of " + maxBytes + " bytes");
  }
}
