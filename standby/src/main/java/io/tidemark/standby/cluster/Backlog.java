package io.tidemark.standby.cluster;

import java.util.Optional;

/**
 * Decides whether etcd may be asked for missed revisions with a watch. For a watcher that is
 * behind, etcd decodes all missed revisions every 100 ms, while it holds the lock that writes need.
 * A snapshot takes no such lock. No call returns the size of the missed revisions, so it is
 * estimated.
 *
 * @param revisions how many revisions the watcher lacks
 * @param recentBytes the mean size of the last revisions that the watcher has
 */
public record Backlog(long revisions, long recentBytes, Size earlier, Size now) {
  /** What etcd allocates for the smallest event. */
  private static final int MIN_REVISION_BYTES = 512;

  /**
   * The bytes of the source's store at a revision.
   *
   * @param bytes 0 if they are not known
   */
  public record Size(long revision, long bytes) {}

  /** Returns the reason for a snapshot, if the backlog is likely to exceed a number of bytes. */
  public Optional<String> reasonForSnapshot(long maxBytes) {
    long growth =
        earlier.bytes == 0
            ? 0
            : (now.bytes - earlier.bytes) / Math.max(1, now.revision - earlier.revision);
    long revisionBytes = Math.max(MIN_REVISION_BYTES, Math.max(recentBytes, growth));
    return revisions > maxBytes / revisionBytes
        ? Optional.of(
            "a watch of %d revisions of about %d bytes would slow the source down"
                .formatted(revisions, revisionBytes))
        : Optional.empty();
  }
}
