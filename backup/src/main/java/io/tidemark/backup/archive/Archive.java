package io.tidemark.backup.archive;

import io.tidemark.backup.PendingBump;
import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.io.FastGzipOutputStream;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.stamp.ClockBump;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots and log segments in an object store. Each object is compressed with gzip, whose
 * CRC-32 and length detect damage, begins with its own name, and is then optionally encrypted.
 * Thread-safe; all methods block on I/O.
 */
public final class Archive implements Closeable {
  /** The error for an archive without a timeline. */
  public static final String NO_SNAPSHOT = "the archive has no snapshot; check its URL";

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
      throw new IOException(
          "invalid archive URL: "
              + (location.contains("@") && String.valueOf(e.getMessage()).contains("@")
                  ? "it must not hold credentials"
                  : e.getMessage()));
    }
  }

  /**
   * Returns the IDs of the timelines that have a snapshot. Those of one cluster are in the order of
   * their creation, and the clusters are in the order of the times in their IDs.
   */
  public List<String> timelines() throws IOException {
    try {
      return new Listing(store, Kind.SNAPSHOT.prefix, "")
          .stream()
              .map(ArchiveObject::timeline)
              .distinct()
              .sorted(Comparator.comparing(Archive::clusterOf).thenComparing(Archive::numberOf))
              .toList();
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  /**
   * Returns the bump that takes a restored cluster above every revision in the archive, or null to
   * keep the revision. Clients may have seen any timeline, such as that of an earlier restore.
   * Rounding lets members agree although the old cluster is still running.
   */
  public @Nullable PendingBump bumpFor(RevisionBump requested) throws IOException {
    long margin =
        switch (requested) {
          case RevisionBump.Auto _ -> ClockBump.MARGIN;
          case RevisionBump.Amount(long revisions) -> revisions;
        };
    if (margin == 0) {
      return null;
    }
    long highest = highestRevision();
    long rounded = highest / margin * margin;
    long unused = rounded + 2 * margin;
    long known = requested instanceof RevisionBump.Auto ? rounded : unused;
    return new PendingBump(new ClockBump(known, unused), highest);
  }

  private long highestRevision() throws IOException {
    long revision = 0;
    for (String timeline : timelines()) {
      Catalog catalog = new Catalog(this, timeline);
      long newest = catalog.snapshots().mapToLong(ArchiveObject::lastIndex).max().orElse(0);
      revision =
          catalog
              .from(newest)
              .objects()
              .mapToLong(ArchiveObject::revision)
              .reduce(revision, Math::max);
    }
    return revision;
  }

  /** Returns the ID of one of a cluster's timelines in the archive, which are numbered from 1. */
  static String timeline(String clusterTimeline, int number) {
    return number == 1 ? clusterTimeline : clusterTimeline + "." + number;
  }

  static String clusterOf(String timeline) {
    return timeline.replaceFirst("\\.\\d+$", "");
  }

  static int numberOf(String timeline) {
    String suffix = timeline.substring(clusterOf(timeline).length());
    return suffix.isEmpty() ? 1 : Integer.parseInt(suffix.substring(1));
  }

  /**
   * Returns the catalog of a timeline.
   *
   * @param timeline may be null if the archive has only one
   * @param flag the flag with which the user gives the timeline
   * @throws IOException with a user-facing message, if there is no such timeline
   */
  public Catalog catalog(@Nullable String timeline, String flag) throws IOException {
    List<String> all = timelines();
    if (all.isEmpty()) {
      throw new IOException(NO_SNAPSHOT);
    }
    // The newest is no safe default: it may be that of a cluster that lost its data, and started
    // empty or from a copy of its volumes.
    if (timeline == null && all.size() > 1) {
      throw new IOException(
          "the archive has several timelines; give "
              + flag
              + " with one of "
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
    return new Catalog(this, id);
  }

  /** Returns the objects that end at or after an index, by their last index. */
  Listing list(Kind kind, String timeline, long fromIndex) {
    return new Listing(store, kind.prefix(timeline), kind.before(timeline, fromIndex));
  }

  /** Lists at most {@code limit} objects that end at or after an index, by their last index. */
  List<ArchiveObject> list(Kind kind, String timeline, long fromIndex, int limit)
      throws IOException {
    List<ArchiveObject> objects = new ArrayList<>();
    for (ObjectStore.Item item :
        store.list(kind.prefix(timeline), kind.before(timeline, fromIndex), limit)) {
      ArchiveObject.parse(item).ifPresent(objects::add);
    }
    return objects;
  }

  /** Checks that an archive which has had a snapshot is still there. */
  void requireMounted() throws IOException {
    store.requireMounted(Kind.SNAPSHOT.prefix);
  }

  /** Returns whether the given keys, or their absence, fit an object. */
  boolean hasKey(ArchiveObject object) {
    try {
      keys.requireKey(object);
      return true;
    } catch (DamagedArchiveException e) {
      return false;
    }
  }

  /** Returns the ID of the key for new objects, or the empty string if there is none. */
  String currentKeyId() {
    return keys.currentId();
  }

  /** Returns whether an object is encrypted, and no key file was given. */
  boolean needsKeyFile(ArchiveObject object) {
    return !object.keyId().isEmpty() && currentKeyId().isEmpty();
  }

  void upload(ArchiveObject object, ObjectStore.Content content) throws IOException {
    store.put(
        object.name(),
        target -> {
          OutputStream encrypted = keys.encrypt(object, target);
          encrypted.write(label(object));
          // The buffer keeps small writes from each crossing into the native compressor.
          try (OutputStream out =
              new BufferedOutputStream(
                  new FastGzipOutputStream(encrypted, BUFFER_BYTES), BUFFER_BYTES)) {
            content.writeTo(out);
          }
        });
  }

  /** Returns an empty gzip member with the object's name as its file name (RFC 1952). */
  private static byte[] label(ArchiveObject object) {
    HexFormat hex = HexFormat.of();
    String name = hex.formatHex(object.name().getBytes(StandardCharsets.US_ASCII));
    return hex.parseHex("1f8b08080000000000ff" + name + "00" + "0300" + "0000000000000000");
  }

  /**
   * Downloads an object.
   *
   * @param out receives the decrypted and decompressed contents
   * @param progress receives the number of stored bytes of each read
   * @throws DamagedArchiveException if the object is corrupt, has been deleted, is a copy of
   *     another one, or needs another key
   */
  void download(ArchiveObject object, OutputStream out, LongConsumer progress) throws IOException {
    read(
        object,
        progress,
        in -> {
          byte[] buffer = new byte[BUFFER_BYTES];
          for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
            try {
              out.write(buffer, 0, length);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        });
  }

  /** Reads all of an object, and throws as {@link #download} does. */
  void verify(ArchiveObject object) throws IOException {
    if (object.kind() == Kind.SEGMENT) {
      readSegment(object, (index, entry) -> true);
    } else {
      read(object, bytes -> {}, in -> {});
    }
  }

  /**
   * Visits the entries of a segment, and throws as {@link #download} does. Damage may be found only
   * after the last entry.
   */
  void readSegment(ArchiveObject segment, SegmentCodec.Visitor visitor) throws IOException {
    read(
        segment,
        bytes -> {},
        in -> SegmentCodec.read(segment, new BufferedInputStream(in), visitor));
  }

  private interface Reader {
    void readFrom(InputStream in) throws IOException;
  }

  /**
   * Errors of the store and of the reader's output arrive as {@link UncheckedIOException}, so that
   * they are not taken for damage.
   */
  private void read(ArchiveObject object, LongConsumer progress, Reader reader) throws IOException {
    keys.requireKey(object);
    try (InputStream stored = store.get(object.name())) {
      try (InputStream plain = keys.decrypt(object, new StoreInputStream(stored, progress))) {
        byte[] label = label(object);
        if (!Arrays.equals(label, plain.readNBytes(label.length))) {
          throw new CorruptFileException("it does not begin with its name");
        }
        try (InputStream in = new GZIPInputStream(plain, BUFFER_BYTES)) {
          reader.readFrom(in);
          in.transferTo(OutputStream.nullOutputStream());
        }
      } catch (CorruptFileException | EntryFormatException e) {
        throw new DamagedArchiveException(object, "is damaged: " + e.getMessage());
      } catch (IOException e) {
        throw new DamagedArchiveException(
            object, "is damaged: it has been altered, truncated or renamed");
      }
    } catch (NoSuchFileException e) {
      throw new DamagedArchiveException(object, "has been deleted");
    } catch (UncheckedIOException e) {
      throw new IOException("cannot download " + object.name() + ": " + e.getCause(), e);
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
