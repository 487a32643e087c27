package io.tidemark.jetcd.cache;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.OptionsUtil;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.StatusRuntimeException;
import io.tidemark.jetcd.cache.ListWatchCache.Snapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop of the cache's thread, which lists and watches. jetcd sends each call to the next
 * endpoint, so a retry also leaves a failed member.
 */
final class Reflector implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ListWatchCache.class);
  private static final ByteSequence ZERO_BYTE = ByteSequence.from(new byte[] {0});
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(5);
  private static final int MAX_PAGE_ATTEMPTS = 5;

  private final Client client;
  private final ByteSequence prefix;
  private final ByteSequence rangeStart;
  private final ByteSequence rangeEnd;
  private final CacheState state;
  private final Duration timeout;

  /** jetcd cannot cancel a read, so reads that timed out would accumulate during an outage. */
  private final Semaphore readsInFlight = new Semaphore(8);

  private int pageSize;
  private ShardedMap entries = ShardedMap.EMPTY;
  private long revision;
  private boolean mustList = true;
  private int failures;

  Reflector(Client client, ByteSequence prefix, CacheState state, int pageSize, Duration timeout) {
    this.client = client;
    this.prefix = prefix;
    this.rangeStart = prefix.isEmpty() ? ZERO_BYTE : prefix;
    this.rangeEnd = OptionsUtil.prefixEndOf(prefix);
    this.state = state;
    this.pageSize = pageSize;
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
    ErrorCode code = error.getErrorCode();
    boolean unreachable = code == ErrorCode.UNAVAILABLE || code == ErrorCode.DEADLINE_EXCEEDED;
    // A list also gets past a watch response that is too large, and renews an outdated auth token.
    mustList |= error instanceof CompactedException || (failures > 1 && !unreachable);
    LOG.warn("failed to list or watch prefix '{}', retrying: {}", prefix, error.toString());
    state.failed(error, isPermanent(error));
  }

  private void list() {
    GetResponse page = readPage(rangeStart, 0);
    long listRevision = page.getHeader().getRevision();
    Map<ByteSequence, Optional<KeyValue>> changes = new HashMap<>();
    entries.keySet().forEach(key -> changes.put(key, Optional.empty()));
    while (true) {
      List<KeyValue> kvs = page.getKvs();
      for (KeyValue kv : kvs) {
        if (isUnchanged(entries.get(kv.getKey()), kv)) {
          changes.remove(kv.getKey());
        } else {
          changes.put(kv.getKey(), Optional.of(kv));
        }
      }
      if (!page.isMore()) {
        publish(listRevision, changes);
        return;
      }
      page = readPage(kvs.get(kvs.size() - 1).getKey().concat(ZERO_BYTE), listRevision);
    }
  }

  /** Compares more than the revision, because a restored cluster uses revisions again. */
  private static boolean isUnchanged(@Nullable KeyValue cached, KeyValue listed) {
    return cached != null
        && cached.getModRevision() == listed.getModRevision()
        && cached.getCreateRevision() == listed.getCreateRevision()
        && cached.getVersion() == listed.getVersion()
        && cached.getLease() == listed.getLease()
        && cached.getValue().equals(listed.getValue());
  }

  /**
   * Reads the first page if the revision is 0. The later pages are serializable, so that a
   * partitioned member rejects them at once, and are retried, so that it cannot fail every list.
   */
  private GetResponse readPage(ByteSequence from, long listRevision) {
    GetOption.Builder option =
        GetOption.builder()
            .withRange(rangeEnd)
            .withRevision(listRevision)
            .withSerializable(listRevision > 0);
    int attempts = 0;
    while (true) {
      try {
        return read(from, option.withLimit(pageSize).build());
      } catch (RuntimeException e) {
        EtcdException error = unwrap(e);
        if (pageSize > 1 && mentions(error, "exceeds maximum size")) {
          pageSize /= 2;
        } else if (listRevision == 0
            || mentions(error, "has been compacted")
            || ++attempts == MAX_PAGE_ATTEMPTS) {
          throw error;
        } else {
          state.await(() -> false, Backoff.after(attempts, MAX_BACKOFF));
        }
      }
    }
  }

  private GetResponse read(ByteSequence from, GetOption option) {
    if (!state.await(() -> readsInFlight.availablePermits() > 0, timeout)) {
      throw timedOut("list");
    }
    CompletableFuture<GetResponse> response = client.getKVClient().get(from, option);
    readsInFlight.acquireUninterruptibly();
    var unused =
        response.whenComplete(
            (result, error) -> {
              readsInFlight.release();
              state.wakeUp();
            });
    if (!state.await(response::isDone, timeout)) {
      throw timedOut("list");
    }
    return response.join();
  }

  /** Follows one stream. Returns if the stream must be replaced although nothing has failed. */
  private void watch() {
    WatchOption option =
        WatchOption.builder()
            .withRange(rangeEnd)
            .withRevision(revision + 1)
            .withRequireLeader(true)
            .withCreateNotify(true)
            .build();
    try (WatchSession session = new WatchSession(state::wakeUp)) {
      session.open(client.getWatchClient(), rangeStart, option);
      long memberRevision = 0;
      while (awaitBatch(session)) {
        WatchSession.Batch batch = session.takeBatch();
        for (WatchResponse response : batch.responses()) {
          memberRevision = response.getHeader().getRevision();
          state.recovered();
        }
        apply(batch.responses());
        if (batch.error() != null) {
          throw unwrap(batch.error());
        }
        if (batch.ended()) {
          return;
        }
      }
      if (memberRevision == 0) {
        throw timedOut("watch");
      }
      // Silence is not an error: a member ignores progress requests until it has the start
      // revision.
      // A member that is still behind the cache may have been restored from a backup.
      mustList = memberRevision < revision;
    }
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
    long reached = revision;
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
      if (!response.isCreatedNotify()) {
        failures = 0;
      }
    }
    publish(reached, changes);
  }

  private void publish(long newRevision, Map<ByteSequence, Optional<KeyValue>> changes) {
    revision = newRevision;
    entries = entries.with(changes);
    state.publish(new Snapshot(revision, entries), changes.keySet());
  }

  private EtcdException timedOut(String request) {
    return EtcdExceptionFactory.newEtcdException(
        ErrorCode.DEADLINE_EXCEEDED,
        "no response to a %s request within %d ms; check the endpoints and the cluster's health"
            .formatted(request, timeout.toMillis()));
  }

  /** Finds the innermost status, because jetcd reports any failure to log in as UNAUTHENTICATED. */
  private static EtcdException unwrap(Throwable error) {
    Throwable innermost = error;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof StatusRuntimeException) {
        innermost = cause;
      }
    }
    return EtcdExceptionFactory.toEtcdException(innermost);
  }

  private static boolean isPermanent(EtcdException error) {
    return switch (error.getErrorCode()) {
      case PERMISSION_DENIED, FAILED_PRECONDITION, UNIMPLEMENTED -> true;
      case INVALID_ARGUMENT -> !mentions(error, "revision of auth store is old");
      default -> false;
    };
  }

  private static boolean mentions(EtcdException error, String text) {
    return String.valueOf(error.getMessage()).contains(text);
  }
}
