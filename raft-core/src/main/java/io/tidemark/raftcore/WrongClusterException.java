package io.tidemark.raftcore;

import java.io.IOException;

/** A data directory does not belong to the member's cluster. The message includes the remedy. */
public final class WrongClusterException extends IOException {
  private static final long serialVersionUID = 1L;

  public WrongClusterException(String message) {
    super(message);
  }
}
