package io.tidemark.watch;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.index.WatcherGroup;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The events of a revision that is too large to load, for the watchers with one range and the same
 * options. It is read in chunks: once to measure it, and again as the clients take it. The watchers
 * of all shards share the measurement and the recent chunks.
 *
 * <p>Thread-safe. Compared by identity.
 */
final class LargeRevision {
  /** The start of a chunk: a sub-revision. */
  record Position(LargeRevision revision, int sub) {}

  /**
   * Consecutive events of the revision, concatenated.
   *
   * @param next null if this is the last chunk
   * @param scannedBytes the work of reading them
   */
  record Chunk(
      Position position, @Nullable Position next, EncodedEvent events, long scannedBytes) {}

  /** The large revisions of a member. Thread-safe; never blocks. */
  static final class Registry {
    private record Key(
        KeyRange range,
        boolean noPut,
        boolean noDelete,
        boolean prevKv,
        boolean keysOnly,
        ToLongFunction<List<ByteString>> sizer,
        long revision,
        boolean compacted) {}

    private final Cache<Key, LargeRevision> revisions =
        CacheBuilder.newBuilder().weakValues().build();
    private final Cache<Position, Chunk> chunks;
    private final long chunkBytes;

    /**
     * Creates an empty registry.
     *
     * @param chunkBytes the heap that reading one chunk may take, unless it is a single event
     * @param capacity the bytes of the chunks that are kept
     */
    Registry(long chunkBytes, long capacity) {
      this.chunkBytes = chunkBytes;
      this.chunks =
          CacheBuilder.newBuilder()
              .concurrencyLevel(1)
              .maximumWeight(capacity)
              .weigher((Position key, Chunk chunk) -> (int) chunk.events.size())
              .build();
    }

    /** Returns a revision as a watcher reads it from history with that compact revision. */
    LargeRevision get(Watcher watcher, long revision, long compactRevision) {
      WatchSpec spec = watcher.spec;
      ToLongFunction<List<ByteString>> sizer = watcher.stream.sizer;
      Key key =
          new Key(
              spec.range(),
              spec.noPut(),
              spec.noDelete(),
              spec.prevKv(),
              spec.options().keysOnly(),
              sizer,
              revision,
              revision <= compactRevision);
      return revisions
          .asMap()
          .computeIfAbsent(key, absent -> new LargeRevision(this, spec, sizer, revision));
    }
  }

  private final Registry registry;
  private final WatchSpec spec;
  private final ToLongFunction<List<ByteString>> sizer;
  private final long revision;

  // Written under this object's lock, and constant once measured is true.
  private int unmeasuredSub;
  private long bytes;
  private long size;
  private volatile boolean measured;

  private LargeRevision(
      Registry registry, WatchSpec spec, ToLongFunction<List<ByteString>> sizer, long revision) {
    this.registry = registry;
    this.spec = spec;
    this.sizer = sizer;
    this.revision = revision;
  }

  boolean isMeasured() {
    return measured;
  }

  /** Returns the bytes of all events, once they are measured. */
  long bytes() {
    return bytes;
  }

  /** Returns the size of all events by {@link WatchStream#setSizer}, once they are measured. */
  long size() {
    return size;
  }

  /** Continues the measurement for about this many bytes, and returns their number. Blocks. */
  synchronized long measure(WatchHistory.Snapshot snapshot, long maxScanBytes) {
    long scannedBytes = 0;
    while (!measured && scannedBytes < maxScanBytes) {
      Chunk chunk = chunk(snapshot, unmeasuredSub);
      scannedBytes += chunk.scannedBytes;
      bytes += chunk.events.size();
      size += sizer.applyAsLong(List.of(chunk.events.field()));
      unmeasuredSub = chunk.next == null ? 0 : chunk.next.sub;
      measured = chunk.next == null;
    }
    return scannedBytes;
  }

  /** Returns the chunk that starts at a sub-revision. Blocks unless it is cached. */
  Chunk chunk(WatchHistory.Snapshot snapshot, int sub) {
    try {
      return registry.chunks.get(new Position(this, sub), () -> read(snapshot, sub));
    } catch (ExecutionException e) {
      throw new IllegalStateException("failed to read revision " + revision, e);
    }
  }

  private Chunk read(WatchHistory.Snapshot snapshot, int sub) {
    WatcherGroup<Watcher> filter = new WatcherGroup<>();
    WatcherSet<Watcher> set = filter.getOrCreateSet(spec);
    RevisionFragment fragment = snapshot.readFragment(revision, sub, filter, registry.chunkBytes);
    Objects.requireNonNull(filter.match(new RevisionEvents(fragment.batch()), Long.MAX_VALUE));
    return new Chunk(
        new Position(this, sub),
        fragment.nextSub() == 0 ? null : new Position(this, fragment.nextSub()),
        EncodedEvent.concat(set.takePending()),
        fragment.batch().bytes());
  }
}
