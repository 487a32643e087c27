package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects of one timeline that end in a range of indexes, ordered by last index. They are
 * listed on demand and not retained. The {@link #chains} decide both what is listed and what can be
 * restored.
 *
 * <p>Not thread-safe, and valid while the archive is open. The methods and their streams block on
 * I/O, and throw the store's errors as {@link UncheckedIOException}.
 */
public final class Catalog {
  private final Archive archive;
  private final String timeline;
  private final long fromIndex;
  private final long toIndex;
  private final Listing snapshots;
  private final Listing segments;
  private final Set<ArchiveObject> damaged;
  private final Set<String> missingKeys;

  /**
   * A snapshot and the segments that follow it without a gap. Every revision from the snapshot's to
   * the end can be restored.
   *
   * @param start the snapshot, whose revision and time are the oldest restorable point
   * @param end the last object, whose revision and time are the newest restorable point
   * @param branches the segment that continues a state, where that is not the first listed one
   * @param next an object after the end, to which the chain does not lead; null if there is none
   */
  public record Chain(
      ArchiveObject start,
      ArchiveObject end,
      Map<State, ArchiveObject> branches,
      @Nullable ArchiveObject next) {}

  /** Receives the objects of a chain in order. */
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(ArchiveObject object) throws IOException;
  }

  Catalog(Archive archive, String timeline) {
    this(archive, timeline, 0, Long.MAX_VALUE, null);
  }

  private Catalog(
      Archive archive, String timeline, long fromIndex, long toIndex, @Nullable Catalog parent) {
    this.archive = archive;
    this.timeline = timeline;
    this.fromIndex = fromIndex;
    this.toIndex = toIndex;
    this.segments = archive.list(Kind.SEGMENT, timeline, fromIndex);
    this.snapshots = parent == null ? archive.list(Kind.SNAPSHOT, timeline, 0) : parent.snapshots;
    this.damaged = parent == null ? new HashSet<>() : parent.damaged;
    this.missingKeys = parent == null ? new HashSet<>() : parent.missingKeys;
  }

  /** Returns a view of the objects that end at or after an index. */
  Catalog from(long index) {
    return new Catalog(archive, timeline, index, toIndex, this);
  }

  /** Returns a view of the objects that end at or before an index. */
  Catalog upTo(long index) {
    return new Catalog(archive, timeline, fromIndex, index, this);
  }

  public String timeline() {
    return timeline;
  }

  public Stream<ArchiveObject> snapshots() {
    return stream(cursor(Kind.SNAPSHOT, fromIndex)::poll);
  }

  public Stream<ArchiveObject> segments() {
    return stream(cursor(Kind.SEGMENT, fromIndex)::poll);
  }

  /** Returns all objects. A snapshot follows the segments that end at its index. */
  public Stream<ArchiveObject> objects() {
    return objectsFrom(fromIndex);
  }

  private Stream<ArchiveObject> objectsFrom(long index) {
    Listing.Cursor snapshotCursor = cursor(Kind.SNAPSHOT, index);
    Listing.Cursor segmentCursor = cursor(Kind.SEGMENT, index);
    return stream(() -> {
      ArchiveObject snapshot = snapshotCursor.peek();
      ArchiveObject segment = segmentCursor.peek();
      return segment == null || (snapshot != null && snapshot.lastIndex() < segment.lastIndex())
          ? snapshotCursor.poll()
          : segmentCursor.poll();
    });
  }

  private Listing.Cursor cursor(Kind kind, long index) {
    return (kind == Kind.SNAPSHOT ? snapshots : segments).after(kind.before(timeline, index));
  }

  private Stream<ArchiveObject> stream(Supplier<@Nullable ArchiveObject> source) {
    return Stream.iterate(
        source.get(),
        object -> object != null && object.lastIndex() <= toIndex,
        previous -> source.get());
  }

  /**
   * Records, for all views, that an object is unreadable or contradicts another. If its key is
   * missing, that goes for all objects with this key.
   */
  void markDamaged(ArchiveObject object) {
    damaged.add(object);
    if (!archive.hasKey(object)) {
      missingKeys.add(object.keyId());
    }
  }

  boolean isUsable(ArchiveObject object) {
    return object.firstIndex() <= object.lastIndex()
        && !damaged.contains(object)
        && !missingKeys.contains(object.keyId());
  }

  /** Returns the chains that together cover all restorable points, oldest first. */
  public List<Chain> chains() {
    return ChainFinder.scan(this, Long.MAX_VALUE).chains();
  }

  /**
   * Visits one of a chain's snapshots, and then its later segments and snapshots.
   *
   * @throws IOException if the listing no longer has them
   */
  void walk(Chain chain, ArchiveObject snapshot, Visitor visitor) throws IOException {
    if (!visitor.visit(snapshot)) {
      return;
    }
    State state = snapshot.end();
    for (var objects = objectsFrom(state.index()).iterator(); objects.hasNext(); ) {
      ArchiveObject object = objects.next();
      if (object.lastIndex() > chain.end.lastIndex()) {
        break;
      }
      boolean isNext =
          object.kind() == Kind.SNAPSHOT
              ? object.end().equals(state) && !object.equals(snapshot)
              : object.start().equals(state)
                  && chain.branches.getOrDefault(state, object).equals(object);
      if (isNext && isUsable(object)) {
        if (!visitor.visit(object)) {
          return;
        }
        state = object.end();
      }
    }
    if (!state.equals(chain.end.end())) {
      throw new IOException(
          "the objects after log entry "
              + state.index()
              + " changed while they were read; try again");
    }
  }

  /** Returns why a chain does not lead to the later objects, or null if there are none. */
  @Nullable String gapAfter(Chain chain) {
    ArchiveObject end = chain.end();
    ArchiveObject later = chain.next();
    if (later == null) {
      return null;
    }
    if (damaged.contains(later) || missingKeys.contains(later.keyId())) {
      return later.name() + " cannot be used, for the reason reported above";
    }
    long lastMissing = later.kind() == Kind.SNAPSHOT ? later.lastIndex() : later.start().index();
    return lastMissing > end.lastIndex()
        ? "log entries %d to %d are missing between %s and %s"
            .formatted(end.lastIndex() + 1, lastMissing, end.name(), later.name())
        : later.name() + " does not continue the history of " + end.name();
  }
}
