package io.tidemark.backup.archive;

import io.tidemark.api.io.FastGzipOutputStream;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.mvcc.ReadView;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots and log segments in an object store. Each object is compressed with gzip, whose
 * CRC-32 and length detect damage, and is then optionally encrypted. Thread-safe; all methods block
 * on I/O.
 */
public final class Archive implements Closeable {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final ObjectStore store;
  private final ArchiveKeys keys;

  /** Creates an archive, which closes the store when it is closed. */
  public Archive(ObjectStore store, ArchiveKeys keys) {
    this.store = store;
    this.keys = keys;
  }

  /**
   * Opens an archive without contacting its store.
   *
   * @param location a directory or a URL; see {@link ObjectStore#open}
   * @param keyFile see {@link ArchiveKeys#read}
   * @throws IOException with a user-facing message, if either is invalid
   */
  public static Archive open(String location, @Nullable Path keyFile) throws IOException {
    ArchiveKeys keys = ArchiveKeys.read(keyFile);
    try {
      return new Archive(ObjectStore.open(location), keys);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid archive URL: " + e.getMessage(), e);
    }
  }

  /** Returns the IDs of the timelines that have a snapshot, oldest first. */
  public List<String> timelines() throws IOException {
    return list(Kind.SNAPSHOT.prefix, "", Integer.MAX_VALUE).stream()
        .map(ArchiveObject::timeline)
        .distinct()
        .toList();
  }

  /**
   * Lists the objects of a timeline.
   *
   * @param timeline may be null if the archive has only one
   * @throws IOException with a user-facing message, if there is no such timeline
   */
  public Catalog catalog(@Nullable String timeline) throws IOException {
    List<String> all = timelines();
    if (all.isEmpty()) {
      throw new IOException("the archive has no snapshot; check its URL");
    }
    // The newest is no safe default: it may be that of a cluster that lost its data and started
    // empty.
    if (timeline == null && all.size() > 1) {
      throw new IOException(
          "the archive has several timelines; give --timeline with one of "
              + String.join(", ", all));
    }
    String id = timeline == null ? all.get(0) : timeline;
    if (!all.contains(id)) {
      throw new IOException(
          "the archive has no timeline "
              + id
              + ", and may be another cluster's; it has "
              + String.join(", ", all));
    }
    return new Catalog(
        id,
        list(Kind.SNAPSHOT, id, 0, Integer.MAX_VALUE),
        list(Kind.SEGMENT, id, 0, Integer.MAX_VALUE));
  }

  /** Lists at most {@code limit} objects that end at or after an index, by their last index. */
  List<ArchiveObject> list(Kind kind, String timeline, long fromIndex, int limit)
      throws IOException {
    return list(kind.prefix(timeline), kind.before(timeline, fromIndex), limit);
  }

  private List<ArchiveObject> list(String prefix, String startAfter, int limit) throws IOException {
    return store.list(prefix, startAfter, limit).stream()
        .flatMap(item -> ArchiveObject.parse(item).stream())
        .toList();
  }

  /** Describes a new object that ends with the last entry that a view has applied. */
  ArchiveObject newObject(Kind kind, String timeline, long firstIndex, ReadView view) {
    return new ArchiveObject(
        kind,
        timeline,
        firstIndex,
        view.applied().index(),
        view.revision(),
        Instant.now().truncatedTo(ChronoUnit.MILLIS),
        keys.currentId(),
        0);
  }

  boolean hasCurrentKey(ArchiveObject object) {
    return object.keyId().equals(keys.currentId());
  }

  void upload(ArchiveObject object, ObjectStore.Content content) throws IOException {
    store.put(
        object.name(),
        target -> {
          // The buffer keeps small writes from each crossing into the native compressor.
          try (OutputStream out =
              new BufferedOutputStream(
                  new FastGzipOutputStream(keys.encrypt(object, target), BUFFER_BYTES),
                  BUFFER_BYTES)) {
            content.writeTo(out);
          }
        });
  }

  /**
   * Downloads an object, and verifies all of it.
   *
   * @param file receives the decrypted and decompressed contents
   * @param progress receives the number of stored bytes of each read
   * @throws DamagedArchiveException if the object is corrupt, is a copy of another one, or needs
   *     another key
   */
  void download(ArchiveObject object, Path file, LongConsumer progress) throws IOException {
    keys.requireKey(object);
    try (InputStream stored = store.get(object.name());
        OutputStream out = Files.newOutputStream(file)) {
      decode(object, new StoreInputStream(stored, progress), out);
    } catch (UncheckedIOException e) {
      throw new IOException("cannot download " + object.name() + ": " + e.getCause(), e);
    }
    try {
      if (object.kind() == Kind.SNAPSHOT) {
        SnapshotRestore.verifyForReplay(file, object.name());
      } else {
        SegmentCodec.read(object, file, (index, entry) -> true);
      }
    } catch (CorruptFileException e) {
      throw new DamagedArchiveException(object.name() + " is damaged: " + e.getMessage());
    }
  }

  /**
   * Errors of the store and of the file are thrown as {@link UncheckedIOException}, so that they
   * are not taken for damage.
   */
  private void decode(ArchiveObject object, InputStream stored, OutputStream out)
      throws DamagedArchiveException {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = new GZIPInputStream(keys.decrypt(object, stored), BUFFER_BYTES)) {
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        try {
          out.write(buffer, 0, length);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    } catch (IOException e) {
      String cause =
          e instanceof EOFException
              ? "it is truncated"
              : e instanceof ZipException
                  ? "it has been altered"
                  : "it has been altered, truncated or renamed";
      throw new DamagedArchiveException(object.name() + " is damaged: " + cause);
    }
  }

  void delete(ArchiveObject object) throws IOException {
    store.delete(object.name());
  }

  @Override
  public void close() throws IOException {
    store.close();
  }

  /** Counts the bytes that are read from the store, and throws its errors unchecked. */
  private static final class StoreInputStream extends InputStream {
    private final InputStream in;
    private final LongConsumer progress;

    StoreInputStream(InputStream in, LongConsumer progress) {
      this.in = in;
      this.progress = progress;
    }

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) {
      try {
        int count = in.read(bytes, offset, length);
        progress.accept(Math.max(0, count));
        return count;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
