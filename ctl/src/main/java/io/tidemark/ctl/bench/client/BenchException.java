package io.tidemark.ctl.bench.client;

/** A load could not be set up: the servers refused or did not answer before it began. */
public final class BenchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public BenchException(String message) {
    super(message);
  }

  public BenchException(String message, Throwable cause) {
    super(message, cause);
  }
}
