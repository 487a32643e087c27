package io.tidemark.tools.bench.client;

/**
 * Thrown when a benchmark cannot be set up or completed, for example because a server rejected a
 * setup request or did not respond.
 */
public final class BenchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public BenchException(String message) {
    super(message);
  }

  public BenchException(String message, Throwable cause) {
    super(message, cause);
  }
}
