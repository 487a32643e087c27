package io.tidemark.statemachine.backup;

import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.backup.bbolt.BboltWriter;
import io.tidemark.statemachine.backup.bbolt.PageSink;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.List;

/**
 * A view of a store as etcd's snapshot file: bbolt pages with etcd's buckets, then the SHA-256 of
 * all that.
 *
 * <p>The view is gone through twice, since the first pages name the last ones: once to learn the
 * size, once to write. Nothing is kept in between but the layout, so that a backup needs neither
 * memory nor disk that grows with the store. Holds history from the compact revision on. One
 * thread.
 */
public final class SnapshotFileWriter {
  private final BboltWriter.Source source;
  private final BboltWriter.Layout layout;

  private SnapshotFileWriter(BboltWriter.Source source, BboltWriter.Layout layout) {
    this.source = source;
    this.layout = layout;
  }

  /**
   * Goes through the view for the first time.
   *
   * @param view stays the caller's, and open until the file is written
   * @param throttle called often, also while the file is written: for who wants to leave time to
   *     others; throws to give up
   */
  public static SnapshotFileWriter measure(ReadView view, Runnable throttle) throws IOException {
    List<BucketCodec> buckets = BucketCodecs.all(throttle);
    BboltWriter.Source source =
        out -> {
          for (BucketCodec bucket : buckets) {
            out.beginBucket();
            bucket.export(view, out::put);
            out.endBucket(bucket.name());
          }
        };
    return new SnapshotFileWriter(
        source, BboltWriter.measure(source, (bytes, length) -> throttle.run()));
  }

  /** Size of the file without the digest at its end. */
  public long sizeBytes() {
    return layout.sizeBytes();
  }

  /**
   * Goes through the view for the second time.
   *
   * @param sink takes the file without the digest; throws to give up
   * @return the digest, which ends the file
   */
  public byte[] writeTo(PageSink sink) throws IOException {
    MessageDigest digest = SnapshotChecksum.sha256();
    BboltWriter.write(
        source,
        layout,
        (bytes, length) -> {
          digest.update(bytes, 0, length);
          sink.accept(bytes, length);
        });
    return digest.digest();
  }
}
