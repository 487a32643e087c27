package io.tidemark.backup.archive;

import java.io.IOException;

/**
 * Thrown when an object of an archive is missing, corrupt or encrypted with an unknown key, as
 * opposed to being unreachable. The message names the object.
 */
public final class DamagedArchiveException extends IOException {
  private static final long serialVersionUID = 1;

  DamagedArchiveException(String message) {
    super(message);
  }
}
