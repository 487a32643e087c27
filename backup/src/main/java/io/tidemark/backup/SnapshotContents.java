package io.tidemark.backup;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * A snapshot, as the messages that a standby proposes. Not thread-safe. Methods block on disk I/O,
 * and throw an {@link IOException} with a user-facing message if the snapshot is corrupt.
 */
public interface SnapshotContents extends Closeable {
  /** Opens a snapshot file, and verifies its checksum. */
  static SnapshotContents open(Path file) throws IOException {
    return new SnapshotFileContents(file);
  }

  long revision() throws IOException;

  /** Returns the oldest readable revision, or -1 if the store was never compacted. */
  long compactRevision() throws IOException;

  /** Returns whether all versions below the compact revision are visible at that revision. */
  boolean isCompactionFinished() throws IOException;

  /** Visits the changes of a closed range of revisions in their order, with their sub-revisions. */
  void forEachEvent(long first, long last, ObjIntConsumer<Event> visitor) throws IOException;

  /** Visits the leases, with their granted TTLs. */
  void forEachLease(Consumer<LeaseGrantRequest> visitor) throws IOException;

  /** Returns the users with their password hashes, and the roles. */
  StandbyCommand.Auth auth() throws IOException;
}
