package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheErrors.diverged;
import static io.tidemark.jetcd.cache.CacheErrors.isPermanent;
import static io.tidemark.jetcd.cache.CacheErrors.timedOut;
import static io.tidemark.jetcd.cache.CacheErrors.unwrap;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Response.Header;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.tidemark.jetcd.cache.ListWatchCache.Snapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop of the cache's thread, which lists and watches. jetcd sends each call to the next
 * endpoint, so a retry also leaves a failed member.
 */
final class Reflector implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ListWatchCache.class);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(5);

  private final Client client;
  private final ByteSequence prefix;
  private final PrefixReader reader;
  private final CacheState state;
  private final Duration timeout;

  private ShardedMap entries = ShardedMap.EMPTY;
  private StorePosition position = StorePosition.NONE;

  /** A member that has had the cache's revision, so that it cannot lag behind it. */
  private long sourceMemberId;

  /** The last response of the watch, unless something has failed since. */
  private StorePosition lastWatched = StorePosition.NONE;

  /** Whether a call has failed, as in a restore, since all keys were last read. */
  private boolean mustVerifyAll;

  private boolean mustList = true;
  private int failures;

  Reflector(Client client, ByteSequence prefix, CacheState state, int pageSize, Duration timeout) {
    this.client = client;
    this.prefix = prefix;
    this.reader = new PrefixReader(client, prefix, state, pageSize, timeout);
    this.state = state;
    this.timeout = timeout;
  }

  @Override
  public void run() {
    Duration backoff = Duration.ZERO;
    while (!state.isClosed()) {
      try {
        state.await(() -> false, backoff);
        if (mustList) {
          list();
          mustList = false;
          state.await(() -> true, Duration.ZERO); // makes the first call of the listeners
        }
        watch();
        failures = 0;
        backoff = Duration.ZERO;
      } catch (RuntimeException e) {
        if (!state.isClosed()) {
          onFailure(unwrap(e));
          backoff = Backoff.after(failures, MAX_BACKOFF);
        }
      } catch (Error e) {
        state.failed(e, true);
        throw e;
      }
    }
  }

  private void onFailure(EtcdException error) {
    failures++;
    mustVerifyAll = true;
    lastWatched = StorePosition.NONE;
    ErrorCode code = error.getErrorCode();
    boolean unreachable = code == ErrorCode.UNAVAILABLE || code == ErrorCode.DEADLINE_EXCEEDED;
    // A list also gets past a watch response that is too large, and renews an outdated auth token.
    mustList |= code == ErrorCode.OUT_OF_RANGE || (failures > 1 && !unreachable);
    LOG.warn("failed to list or watch prefix '{}', retrying: {}", prefix, error.toString());
    state.failed(error, isPermanent(error));
  }

  private void list() {
    PrefixReader.Listing listing = reader.list(entries);
    mustVerifyAll = false;
    sourceMemberId = listing.header().getMemberId();
    publish(StorePosition.of(listing.header()), listing.changes());
  }

  /** Follows one stream. Returns if the stream must be replaced although nothing has failed. */
  private void watch() {
    WatchOption option =
        WatchOption.builder()
            .withRange(reader.rangeEnd)
            .withRevision(position.revision() + 1)
            .withRequireLeader(true)
            .withCreateNotify(true)
            .build();
    try (WatchSession session = new WatchSession(state::wakeUp)) {
      session.open(client.getWatchClient(), reader.rangeStart, option);
      boolean created = false;
      while (awaitBatch(session)) {
        WatchSession.Batch batch = session.takeBatch();
        if (!batch.responses().isEmpty()) {
          created = true;
          verifyHeaders(batch.responses());
          verifyEvents(batch.responses());
          state.recovered();
          apply(batch.responses());
        }
        if (batch.error() != null) {
          throw unwrap(batch.error());
        }
        if (batch.ended()) {
          return;
        }
      }
      // Later silence is no error: a member ignores progress requests before the start revision.
      if (!created) {
        throw timedOut("watch", timeout);
      }
    }
  }

  /**
   * A restored store may have overtaken the cache, so each new stream is verified, except one that
   * replaces a silent stream of an idle store.
   */
  private void verifyHeaders(List<WatchResponse> responses) {
    boolean mustVerify = false;
    for (WatchResponse response : responses) {
      Header header = response.getHeader();
      // etcd's gRPC proxy omits the IDs from some responses.
      if (header.getClusterId() != 0 && header.getClusterId() != position.clusterId()) {
        throw diverged("it has another cluster ID");
      }
      if (header.getMemberId() == sourceMemberId && header.getRevision() < position.revision()) {
        throw diverged("a member went back to revision " + header.getRevision());
      }
      StorePosition watched = StorePosition.of(header);
      mustVerify |=
          !watched.equals(lastWatched)
              && (response.isCreatedNotify() || !position.isReachedBy(header));
      lastWatched = watched;
    }
    if (mustVerifyAll) {
      reader.verifyAll(entries, position);
      mustVerifyAll = false;
    } else if (mustVerify) {
      reader.verify(entries, position);
    }
  }

  /**
   * Checks that the first event of each key follows from the cached key. Coalescing, which the
   * cache cannot detect, also skips versions and deletes unknown keys, so the store decides on the
   * first such key. Without coalescing, that one is conclusive.
   */
  private void verifyEvents(List<WatchResponse> responses) {
    Set<ByteSequence> seen = new HashSet<>();
    ByteSequence suspect = null;
    for (WatchResponse response : responses) {
      for (WatchEvent event : response.getEvents()) {
        ByteSequence key = event.getKeyValue().getKey();
        if (seen.add(key) && skipsEvents(event) && suspect == null) {
          suspect = key;
        }
      }
    }
    if (suspect != null) {
      reader.verifyKey(entries, position, suspect);
    }
  }

  /** Returns whether puts are missing before the event, and throws if none could explain it. */
  private boolean skipsEvents(WatchEvent event) {
    KeyValue kv = event.getKeyValue();
    KeyValue cached = entries.get(kv.getKey());
    if (event.getEventType() == WatchEvent.EventType.DELETE) {
      return cached == null;
    }
    boolean possible =
        cached == null
            ? kv.getCreateRevision() > position.revision()
            : kv.getCreateRevision() == cached.getCreateRevision()
                && kv.getVersion() > cached.getVersion();
    if (!possible) {
      throw diverged("the put at revision " + kv.getModRevision() + " contradicts the cache");
    }
    return cached != null && kv.getVersion() > cached.getVersion() + 1;
  }

  private boolean awaitBatch(WatchSession session) {
    if (state.await(session::hasBatch, timeout.dividedBy(2))) {
      return true;
    }
    session.requestProgress();
    return state.await(session::hasBatch, timeout.dividedBy(2));
  }

  /**
   * Publishes whole responses only: the middle of a coalesced response matches no revision. The
   * revision is that of the last event, because etcd's header can be ahead of the events sent.
   */
  private void apply(List<WatchResponse> responses) {
    Map<ByteSequence, Optional<KeyValue>> changes = new HashMap<>();
    long reached = position.revision();
    for (WatchResponse response : responses) {
      for (WatchEvent event : response.getEvents()) {
        KeyValue kv = event.getKeyValue();
        boolean deleted = event.getEventType() == WatchEvent.EventType.DELETE;
        changes.put(kv.getKey(), deleted ? Optional.empty() : Optional.of(kv));
        reached = kv.getModRevision();
      }
      if (response.isProgressNotify()) {
        reached = Math.max(reached, response.getHeader().getRevision());
      }
      if (response.getHeader().getRevision() >= reached) {
        sourceMemberId = response.getHeader().getMemberId();
      }
      if (!response.isCreatedNotify()) {
        failures = 0;
      }
    }
    publish(position.advance(lastWatched.term(), reached), changes);
  }

  private void publish(StorePosition newPosition, Map<ByteSequence, Optional<KeyValue>> changes) {
    position = newPosition;
    entries = entries.with(changes);
    state.publish(new Snapshot(position.revision(), entries), changes.keySet());
  }
}
