package io.tidemark.statemachine.member;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;

/**
 * Identifies one continuous history of a cluster, as a timeline does in PostgreSQL. A restore from
 * a backup and {@code --force-new-cluster} can keep the cluster ID and reuse revisions and log
 * indexes, but each starts a new timeline.
 */
public final class Timeline {
  /** The META key of the start time, which is stored as 8 bytes, big-endian. */
  public static final ByteString START_KEY = ByteString.copyFromUtf8("timeline_start");

  private Timeline() {}

  /**
   * Returns the time of the timeline's first entry that has one, in milliseconds since the epoch,
   * or 0 if no such entry has been applied.
   */
  public static long startMillis(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, START_KEY);
    return row == null ? 0 : row.asReadOnlyByteBuffer().getLong();
  }
}
