package io.tidemark.backup.archive;

import java.io.IOException;

/**
 * Thrown when an object of an archive is missing, corrupt or encrypted with an unknown key, as
 * opposed to being unreachable. The message names the object.
 */
final class DamagedArchiveException extends IOException {
  private static final long serialVersionUID = 1;

  final transient ArchiveObject object;

  /** Creates an exception whose message is the object's name, followed by a statement about it. */
  DamagedArchiveException(ArchiveObject object, String statement) {
    super(object.name() + " " + statement);
    this.object = object;
  }
}
