package io.tidemark.member.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.PeerHashKvResponse.State;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.history.KvHashCursor;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes KV hashes of the local store for the corruption check, one at a time, pausing after
 * every 4 ms of work to limit the load. The eight most recent hashes are cached, so a repeated
 * request returns immediately.
 *
 * <p>Thread-safe. A request at most opens a read view; the hashing runs on a dedicated executor.
 */
public final class BackgroundHasher implements AutoCloseable {
  static final PeerHashKvResponse HASHING = response(State.HASHING, 0);
  static final PeerHashKvResponse BEHIND = response(State.BEHIND, 0);
  static final PeerHashKvResponse UNAVAILABLE = response(State.UNAVAILABLE, 0);

  private static final int CACHE_SIZE = 8;
  private static final int ROWS_PER_STEP = 256;
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /**
   * Each pause is this many times as long as the hashing before it, which limits hashing to 20% of
   * a core.
   */
  private static final int PAUSE_TO_WORK_RATIO = 4;

  private final Supplier<@Nullable ReadView> views;
  private final ScheduledExecutorService executor;
  private final Consumer<RuntimeException> errorHandler;
  private final Object lock = new Object();

  /** Recent hashes; the oldest is evicted first. */
  @GuardedBy("lock")
  private final Map<CacheKey, PeerHashKvResponse> cache = new LinkedHashMap<>();

  @GuardedBy("lock")
  private @Nullable PeerHashKvRequest running;

  @GuardedBy("lock")
  private boolean closed;

  /**
   * Creates a hasher.
   *
   * @param executor a single-threaded executor
   * @param errorHandler notified if reading the store fails
   */
  public BackgroundHasher(
      Supplier<@Nullable ReadView> views,
      ScheduledExecutorService executor,
      Consumer<RuntimeException> errorHandler) {
    this.views = views;
    this.executor = executor;
    this.errorHandler = errorHandler;
  }

  /**
   * Builds a hash request that names this release's version of the hash algorithm, so that only
   * comparable hashes are returned.
   */
  public static PeerHashKvRequest request(long revision, long compactRevision) {
    return PeerHashKvRequest.newBuilder()
        .setHashVersion(KvHash.VERSION)
        .setRevision(revision)
        .setCompactRevision(compactRevision)
        .build();
  }

  static PeerHashKvResponse response(State state, int hash) {
    return PeerHashKvResponse.newBuilder().setState(state).setHash(hash).build();
  }

  /**
   * Returns the cached hash. On a miss, starts hashing if possible. {@code peer.proto} describes
   * the states of the response.
   */
  public PeerHashKvResponse getOrStart(PeerHashKvRequest request) {
    if (request.getHashVersion() != KvHash.VERSION) {
      return UNAVAILABLE;
    }
    synchronized (lock) {
      PeerHashKvResponse cached = cache.get(CacheKey.of(request));
      if (cached != null) {
        return cached;
      }
      if (running != null || closed) {
        return HASHING;
      }
      PeerHashKvResponse response = startHashing(request);
      if (response.equals(HASHING)) {
        running = request;
      }
      return response;
    }
  }

  private PeerHashKvResponse startHashing(PeerHashKvRequest request) {
    try (ReadView view = views.get()) {
      if (view == null) {
        return BEHIND;
      }
      if (view.compactRevision() > request.getCompactRevision()) {
        return UNAVAILABLE;
      }
      if (view.revision() < request.getRevision()
          || view.compactRevision() < request.getCompactRevision()) {
        return BEHIND;
      }
      KvHashCursor cursor = view.hashCursor(request.getRevision());
      executor.execute(() -> hashSlice(request, cursor));
      return HASHING;
    }
  }

  private void hashSlice(PeerHashKvRequest request, KvHashCursor cursor) {
    try {
      long startNanos = System.nanoTime();
      boolean done = false;
      while (!done && System.nanoTime() - startNanos < SLICE_NANOS) {
        done = cursor.advance(ROWS_PER_STEP);
      }
      if (done) {
        PeerHashKvResponse hash = response(State.READY, cursor.result().hash());
        cursor.close();
        onHashed(request, hash);
      } else if (!scheduleNextSlice(
          request, cursor, PAUSE_TO_WORK_RATIO * (System.nanoTime() - startNanos))) {
        cursor.close();
      }
    } catch (RuntimeException e) {
      cursor.close();
      errorHandler.accept(e);
    }
  }

  private void onHashed(PeerHashKvRequest request, PeerHashKvResponse hash) {
    synchronized (lock) {
      running = null;
      cache.put(CacheKey.of(request), hash);
      if (cache.size() > CACHE_SIZE) {
        cache.remove(cache.keySet().iterator().next());
      }
    }
  }

  private boolean scheduleNextSlice(
      PeerHashKvRequest request, KvHashCursor cursor, long pauseNanos) {
    synchronized (lock) {
      if (!closed) {
        var unused =
            executor.schedule(() -> hashSlice(request, cursor), pauseNanos, TimeUnit.NANOSECONDS);
      }
      return !closed;
    }
  }

  /**
   * Stops hashing. A hashing task that is already scheduled still runs once and then releases its
   * cursor.
   */
  @Override
  public void close() {
    synchronized (lock) {
      closed = true;
    }
  }

  /**
   * Used instead of the protobuf request as the map key, because a sender could craft messages with
   * colliding hash codes.
   */
  private record CacheKey(long revision, long compactRevision) {
    static CacheKey of(PeerHashKvRequest request) {
      return new CacheKey(request.getRevision(), request.getCompactRevision());
    }
  }
}
