package io.tidemark.backup.archive;

import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.statemachine.stamp.LogDigest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot or a log segment of an archive. Its name holds all of these fields but the last two,
 * so a listing is a complete catalog, and the objects of one kind and timeline sort by index.
 *
 * @param timeline identifies one continuous Raft log
 * @param start the state to which the entries of a segment apply; {@link State#NONE} for a snapshot
 * @param end the state after the last entry that the object covers
 * @param revision the revision in that state
 * @param time the time of that entry, in whole milliseconds
 * @param isOrdered whether no entry of a segment has an earlier time than the one before it
 * @param elapsedMillis how long the timeline had been written to when the object was made. The
 *     leaders add up their monotonic clocks, so it never exceeds the time that has passed.
 * @param keyId identifies the encryption key; empty if the object is not encrypted
 * @param size the stored bytes; 0 before the upload
 * @param version changes when the stored bytes are overwritten; empty before the upload
 */
public record ArchiveObject(
    Kind kind,
    String timeline,
    State start,
    State end,
    long revision,
    Instant time,
    boolean isOrdered,
    long elapsedMillis,
    String keyId,
    long size,
    String version) {
  /** Also orders the snapshots of one state, of which the later replaces a damaged one. */
  static final Comparator<ArchiveObject> OLDEST_FIRST =
      Comparator.comparingLong(ArchiveObject::lastIndex)
          .thenComparingLong(ArchiveObject::elapsedMillis);

  /** The version in a name. It also covers the format of the log entries in a segment. */
  private static final String FORMAT = ".v3";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final Pattern NAME =
      Pattern.compile(
          "(snapshots|log)/(?<timeline>[0-9TZ.]{20}-[0-9a-f]{1,16}(\\.\\d{1,9})?)"
              + "/0(?<last>\\d{18})-(?<first>\\d{1,18})-r(?<revision>\\d{1,18})"
              + "-(?<time>[0-9TZ.]{20})(?<unordered>u)?-e(?<elapsed>\\d{1,18})"
              + "-(?<start>[0-9a-f]{16})-(?<end>[0-9a-f]{16})(?<format>\\.v[23])?"
              + "\\.gz(\\.(?<key>[0-9a-f]{8})\\.enc)?");

  /** The two kinds of objects, each with its own top-level prefix. */
  public enum Kind {
    SNAPSHOT("snapshots/"),
    SEGMENT("log/");

    final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }

    String prefix(String timeline) {
      return prefix + timeline + "/";
    }

    /**
     * Returns a name that sorts before the objects that cover an index, and after those that end
     * earlier.
     */
    String before(String timeline, long index) {
      return String.format(Locale.ROOT, "%s%019d", prefix(timeline), index);
    }
  }

  /**
   * Identifies the state of a store by the log that led to it. A segment continues another object
   * only if it starts with the state at which that one ends.
   *
   * @param index the last applied entry
   * @param hash covers the contents of all entries up to that one
   */
  public record State(long index, long hash) {
    static final State NONE = new State(-1, 0);

    /**
     * Returns the state with a {@link LogDigest#checksum}. Names are not encrypted, and the
     * difference of two checksums would reveal the contents of a short entry.
     */
    static State of(long index, long checksum) {
      byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(checksum).array();
      return new State(index, ByteBuffer.wrap(SnapshotFileWriter.sha256().digest(bytes)).getLong());
    }
  }

  /**
   * Returns the object with a listed name, or empty for a file that is not part of an archive.
   *
   * @throws IOException if the name has an earlier format. Every restore, upload and deletion
   *     follows a listing, so such an archive stays as it is, and no key is needed to tell.
   */
  static Optional<ArchiveObject> parse(ObjectStore.Item item) throws IOException {
    Matcher name = NAME.matcher(item.name());
    if (!name.matches()) {
      return Optional.empty();
    }
    if (!FORMAT.equals(name.group("format"))) {
      throw new IOException(
          TidemarkVersion.earlierRelease("timeline " + name.group("timeline") + " of the archive")
              + ". If the archive has other timelines too, move the folders of this one out of it");
    }
    try {
      return Optional.of(
          new ArchiveObject(
              item.name().startsWith(Kind.SNAPSHOT.prefix) ? Kind.SNAPSHOT : Kind.SEGMENT,
              name.group("timeline"),
              new State(
                  Long.parseLong(name.group("first")) - 1,
                  Long.parseUnsignedLong(name.group("start"), 16)),
              new State(
                  Long.parseLong(name.group("last")),
                  Long.parseUnsignedLong(name.group("end"), 16)),
              Long.parseLong(name.group("revision")),
              TIME.parse(name.group("time"), Instant::from),
              name.group("unordered") == null,
              Long.parseLong(name.group("elapsed")),
              Objects.requireNonNullElse(name.group("key"), ""),
              item.size(),
              item.version()));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** Returns the first entry of a segment. */
  public long firstIndex() {
    return start.index + 1;
  }

  /** Returns the last entry that the object covers. */
  public long lastIndex() {
    return end.index;
  }

  /** Returns the name in the object store. */
  public String name() {
    return String.format(
        Locale.ROOT,
        "%s-%d-r%d-%s%s-e%d-%016x-%016x%s.gz%s",
        kind.before(timeline, lastIndex()),
        firstIndex(),
        revision,
        TIME.format(time),
        isOrdered ? "" : "u",
        elapsedMillis,
        start.hash,
        end.hash,
        FORMAT,
        keyId.isEmpty() ? "" : "." + keyId + ".enc");
  }
}
