package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.backup.Buckets.Bucket;
import io.tidemark.backup.bbolt.BboltWriter;
import io.tidemark.backup.bbolt.Value;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Writes a view of the store as an etcd snapshot file: a bbolt database with etcd's buckets,
 * followed by its SHA-256 checksum. The file contains the history from the compact revision
 * onwards.
 *
 * <p>The meta pages at the start of the file refer to the last pages, so the view is scanned twice:
 * once for the sizes of the values, which give the layout, and once to write. Only the layout is
 * kept between passes, so a backup's memory and disk usage do not grow with the store. The second
 * pass runs in steps, between which the writer holds no view. Not thread-safe.
 */
public final class SnapshotFileWriter {
  /** Large enough that the seek at the start of a step costs little. */
  public static final int STEP_BYTES = 1024 * 1024;

  private final MessageDigest digest;
  private final BboltWriter.Layout layout;
  private final Pass pass;

  /** The pages that {@link #next} has yet to return. */
  private final List<ByteString> output = new ArrayList<>();

  private SnapshotFileWriter(ReadView view, Runnable throttle, boolean forReplay)
      throws IOException {
    List<Bucket> buckets =
        Buckets.of(throttle, forReplay).stream()
            .filter(bucket -> bucket.isWritten().test(view))
            .toList();
    Pass dryRun = new Pass(buckets, new BboltWriter(), throttle);
    this.digest = sha256();
    this.layout = Objects.requireNonNull(dryRun.advance(view, Long.MAX_VALUE));
    this.pass = new Pass(buckets, new BboltWriter(layout, this::onPages), throttle);
  }

  /**
   * Creates a writer that continues where {@code other} is, and leaves that unchanged. It holds
   * about one page of keys for each level of the file's trees, and no value.
   */
  public SnapshotFileWriter(SnapshotFileWriter other) {
    try {
      this.digest = (MessageDigest) other.digest.clone();
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("the SHA-256 of this JVM cannot be cloned", e);
    }
    this.layout = other.layout;
    this.pass =
        new Pass(other.pass.buckets, other.pass.out.copy(this::onPages), other.pass.throttle);
    pass.lastKey = other.pass.lastKey;
    output.addAll(other.output);
  }

  private void onPages(byte[] pages) {
    digest.update(pages);
    output.add(UnsafeByteOperations.unsafeWrap(pages));
  }

  /**
   * Runs the first pass, which computes the file's layout.
   *
   * @param throttle called frequently during both passes; may sleep to limit the rate or throw to
   *     abort
   */
  public static SnapshotFileWriter measure(ReadView view, Runnable throttle) throws IOException {
    if (Standby.read(view).load() != null) {
      throw new IOException(
          "in this state, the standby was loading a snapshot of its source, so its keys are incomplete; use an earlier or a later one");
    }
    return new SnapshotFileWriter(view, throttle, false);
  }

  /**
   * Like {@link #measure}, for a file from which the Raft log can be replayed; see {@link
   * SnapshotRestore#loadForReplay}.
   */
  public static SnapshotFileWriter measureForReplay(ReadView view, Runnable throttle)
      throws IOException {
    return new SnapshotFileWriter(view, throttle, true);
  }

  /** Returns the size of the file, excluding the checksum. */
  public long sizeBytes() {
    return layout.sizeBytes();
  }

  public boolean hasNext() {
    return !pass.buckets.isEmpty();
  }

  /**
   * Returns the next pages.
   *
   * @param view has the state that was measured
   * @param entryBytes the size of the entries after which to stop, at the end of a leaf
   */
  public ByteString next(ReadView view, long entryBytes) throws IOException {
    pass.advance(view, entryBytes);
    ByteString pages = ByteString.copyFrom(output);
    output.clear();
    return pages;
  }

  /** Returns the SHA-256 checksum that follows the last page. May be called once. */
  public byte[] checksum() {
    return digest.digest();
  }

  /** Writes the whole file with its checksum, from a view of the state that was measured. */
  public void writeWithChecksum(ReadView view, OutputStream out) throws IOException {
    while (hasNext()) {
      next(view, STEP_BYTES).writeTo(out);
    }
    out.write(checksum());
  }

  /** A position in the buckets, which refers to no view. */
  private static final class Pass implements Buckets.EntrySink {
    private final Queue<Bucket> buckets;
    private final BboltWriter out;
    private final Runnable throttle;
    private ByteString lastKey = ByteString.EMPTY;
    private ByteString resumedKey = ByteString.EMPTY;
    private long remainingBytes;

    Pass(Collection<Bucket> buckets, BboltWriter out, Runnable throttle) {
      this.buckets = new ArrayDeque<>(buckets);
      this.out = out;
      this.throttle = throttle;
    }

    /** Returns the layout if the file is complete. */
    BboltWriter.@Nullable Layout advance(ReadView view, long entryBytes) throws IOException {
      remainingBytes = entryBytes;
      try {
        while (!buckets.isEmpty()) {
          if (lastKey.isEmpty()) {
            out.beginBucket();
          }
          resumedKey = lastKey;
          buckets.element().exporter().export(view, this);
          out.endBucket(buckets.remove().name());
          lastKey = ByteString.EMPTY;
        }
        return out.finish();
      } catch (StepEndedException e) {
        return null;
      } catch (UncheckedIOException e) {
        throw Objects.requireNonNull(e.getCause());
      }
    }

    @Override
    public ByteString lastKey() {
      return lastKey;
    }

    @Override
    public boolean isMeasuring() {
      return out.isMeasuring();
    }

    @Override
    public void put(ByteString key, Value value) {
      if (!resumedKey.isEmpty()) {
        if (ByteString.unsignedLexicographicalComparator().compare(key, resumedKey) <= 0) {
          return;
        }
        resumedKey = ByteString.EMPTY;
      }
      try {
        out.put(key, value);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      lastKey = key;
      remainingBytes -= key.size() + value.size();
      // A step ends with a leaf, so that a writer holds no value while its client is away.
      if (!out.holdsEntries()) {
        throttle.run();
        if (remainingBytes <= 0) {
          throw new StepEndedException();
        }
      }
    }
  }

  /** Unwinds an export, which closes its iterators. */
  private static final class StepEndedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StepEndedException() {
      super(null, null, false, false);
    }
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
