package io.tidemark.backup.archive;

import io.tidemark.backup.storage.ObjectStore;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot or a log segment of an archive. Its name holds all of these fields, so a listing is a
 * complete catalog, and the objects of one kind and timeline sort by index.
 *
 * @param timeline identifies one continuous Raft log: the time at which it began, and the cluster
 *     ID
 * @param firstIndex the first entry of a segment; 0 for a snapshot
 * @param lastIndex the last entry that the object covers
 * @param revision the revision after that entry
 * @param time the leader's clock when it had applied that entry, in whole milliseconds
 * @param keyId identifies the encryption key; empty if the object is not encrypted
 * @param size the stored bytes; 0 before the upload
 */
public record ArchiveObject(
    Kind kind,
    String timeline,
    long firstIndex,
    long lastIndex,
    long revision,
    Instant time,
    String keyId,
    long size) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final Pattern NAME =
      Pattern.compile(
          "(snapshots|log)/([0-9TZ.]{20}-[0-9a-f]{1,16})/0(\\d{18})-(\\d{1,18})-r(\\d{1,18})-([0-9TZ.]{20})\\.gz(?:\\.([0-9a-f]{8})\\.enc)?");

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

  /** Returns the object with a listed name, or empty for a file that is not part of an archive. */
  static Optional<ArchiveObject> parse(ObjectStore.Item item) {
    Matcher name = NAME.matcher(item.name());
    try {
      return !name.matches()
          ? Optional.empty()
          : Optional.of(
              new ArchiveObject(
                  item.name().startsWith(Kind.SNAPSHOT.prefix) ? Kind.SNAPSHOT : Kind.SEGMENT,
                  name.group(2),
                  Long.parseLong(name.group(4)),
                  Long.parseLong(name.group(3)),
                  Long.parseLong(name.group(5)),
                  TIME.parse(name.group(6), Instant::from),
                  Objects.requireNonNullElse(name.group(7), ""),
                  item.size()));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** Returns the name in the object store. */
  public String name() {
    return String.format(
        Locale.ROOT,
        "%s-%d-r%d-%s.gz%s",
        kind.before(timeline, lastIndex),
        firstIndex,
        revision,
        TIME.format(time),
        keyId.isEmpty() ? "" : "." + keyId + ".enc");
  }
}
