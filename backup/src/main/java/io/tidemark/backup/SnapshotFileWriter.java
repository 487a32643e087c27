package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.Buckets.Bucket;
import io.tidemark.backup.bbolt.BboltWriter;
import io.tidemark.backup.bbolt.PageSink;
import io.tidemark.mvcc.ReadView;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Objects;

/**
 * Writes a view of the store as an etcd snapshot file: a bbolt database with etcd's buckets,
 * followed by its SHA-256 checksum. The file contains the history from the compact revision
 * onwards.
 *
 * <p>The meta pages at the start of the file refer to the last pages, so the view is scanned twice:
 * once to compute the layout and once to write. Only the layout is kept between passes, so a
 * backup's memory and disk usage do not grow with the store. Not thread-safe.
 */
public final class SnapshotFileWriter {
  private final BboltWriter.Source source;
  private final BboltWriter.Layout layout;

  private SnapshotFileWriter(BboltWriter.Source source, BboltWriter.Layout layout) {
    this.source = source;
    this.layout = layout;
  }

  /**
   * Runs the first pass, which computes the file's layout.
   *
   * @param view remains owned by the caller, which must keep it open until the file is written
   * @param throttle called frequently during both passes; may sleep to limit the rate or throw to
   *     abort
   */
  public static SnapshotFileWriter measure(ReadView view, Runnable throttle) throws IOException {
    return measure(view, throttle, false);
  }

  /**
   * Like {@link #measure(ReadView, Runnable)}, for a file from which the Raft log can be replayed;
   * see {@link SnapshotRestore#loadForReplay}.
   */
  public static SnapshotFileWriter measureForReplay(ReadView view, Runnable throttle)
      throws IOException {
    return measure(view, throttle, true);
  }

  private static SnapshotFileWriter measure(ReadView view, Runnable throttle, boolean forReplay)
      throws IOException {
    List<Bucket> buckets =
        Buckets.of(throttle, forReplay).stream()
            .filter(bucket -> bucket.isWritten().test(view))
            .toList();
    BboltWriter.Source source =
        out -> {
          for (Bucket bucket : buckets) {
            out.beginBucket();
            try {
              bucket.exporter().export(view, (key, value) -> put(out, key, value));
            } catch (UncheckedIOException e) {
              throw Objects.requireNonNull(e.getCause());
            }
            out.endBucket(bucket.name());
          }
        };
    return new SnapshotFileWriter(
        source, BboltWriter.measure(source, (bytes, length) -> throttle.run()));
  }

  private static void put(BboltWriter out, ByteString key, ByteString value) {
    try {
      out.put(key, value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the size of the file, excluding the checksum. */
  public long sizeBytes() {
    return layout.sizeBytes();
  }

  /**
   * Runs the second pass, which writes the file.
   *
   * @param sink receives the file without the checksum; may throw to abort
   * @return the SHA-256 checksum, which the caller appends to the file
   */
  public byte[] writeTo(PageSink sink) throws IOException {
    MessageDigest digest = sha256();
    BboltWriter.write(
        source,
        layout,
        (bytes, length) -> {
          digest.update(bytes, 0, length);
          sink.accept(bytes, length);
        });
    return digest.digest();
  }

  /** Runs the second pass, and writes the file with its checksum. */
  public void writeWithChecksum(OutputStream out) throws IOException {
    out.write(writeTo((bytes, length) -> out.write(bytes, 0, length)));
  }

  /** Returns a new digest for the checksum at the end of a file. */
  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JVM", e);
    }
  }
}
