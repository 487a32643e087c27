package io.tidemark.mvcc.model;

/** Thrown instead of starting a read that may pass more keys than its view allows. */
public final class LongReadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LongReadException() {
    super(null, null, false, false); // it is routine, and needs no stack trace
  }
}
