package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheErrors.diverged;
import static io.tidemark.jetcd.cache.CacheErrors.mentions;
import static io.tidemark.jetcd.cache.CacheErrors.timedOut;
import static io.tidemark.jetcd.cache.CacheErrors.unwrap;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Response.Header;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.OptionsUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lists the prefix, and compares cached keys with the store. Used by the cache's thread only.
 *
 * <p>A linearizable read tells a lagging member from a rollback, because no member responds to it
 * before it has caught up. Each method throws OUT_OF_RANGE if the cache must list again.
 */
final class PrefixReader {
  private static final ByteSequence ZERO_BYTE = ByteSequence.from(new byte[] {0});
  private static final int MAX_PAGE_ATTEMPTS = 5;
  private static final int MAX_PENDING_READS = 8;

  /** The result of a list, as changes to the cached keys. An empty value deletes the key. */
  record Listing(Header header, Map<ByteSequence, Optional<KeyValue>> changes) {}

  final ByteSequence rangeStart;
  final ByteSequence rangeEnd;
  private final Client client;
  private final CacheState state;
  private final Duration timeout;

  /** The reads since the last response. jetcd cannot cancel them, so an outage accumulates them. */
  private final List<CompletableFuture<?>> pendingReads = new ArrayList<>();

  private int pageSize;

  PrefixReader(
      Client client, ByteSequence prefix, CacheState state, int pageSize, Duration timeout) {
    this.client = client;
    this.rangeStart = prefix.isEmpty() ? ZERO_BYTE : prefix;
    this.rangeEnd = OptionsUtil.prefixEndOf(prefix);
    this.state = state;
    this.pageSize = pageSize;
    this.timeout = timeout;
  }

  Listing list(ShardedMap cached) {
    GetResponse first = readPage(rangeStart, range());
    StorePosition position = StorePosition.of(first.getHeader());
    Map<ByteSequence, Optional<KeyValue>> changes = new HashMap<>();
    cached.keySet().forEach(key -> changes.put(key, Optional.empty()));
    GetResponse page = first;
    while (true) {
      for (KeyValue kv : page.getKvs()) {
        if (isUnchanged(cached.get(kv.getKey()), kv)) {
          changes.remove(kv.getKey());
        } else {
          changes.put(kv.getKey(), Optional.of(kv));
        }
      }
      if (!page.isMore()) {
        break;
      }
      page = readLaterPage(keyAfter(page), position);
    }
    if (first.isMore()) {
      // jetcd retries silently, so the store may have been restored between two pages.
      verify(cached.with(changes), position);
    }
    return new Listing(first.getHeader(), changes);
  }

  /**
   * Compares the number of keys, the first page and the newest keys. A put that only one of two
   * histories has is newer than all that they share, so it changes the newest keys.
   */
  void verify(ShardedMap cached, StorePosition position) {
    if (verifyFirstPage(cached, position).isMore()) {
      long newest = cached.values().stream().mapToLong(KeyValue::getModRevision).max().orElse(0);
      GetResponse page = readAt(position, rangeStart, range().withMinModRevision(newest));
      requireEqual(!page.getKvs().isEmpty() && containsAll(cached, page), position);
    }
  }

  /** Compares every page, which costs as much as a list. */
  void verifyAll(ShardedMap cached, StorePosition position) {
    GetResponse page = verifyFirstPage(cached, position);
    while (page.isMore()) {
      page = readLaterPage(keyAfter(page), position);
      requireEqual(containsAll(cached, page), position);
    }
  }

  private GetResponse verifyFirstPage(ShardedMap cached, StorePosition position) {
    GetResponse page = readAt(position, rangeStart, range());
    requireEqual(page.getCount() == cached.size() && containsAll(cached, page), position);
    return page;
  }

  private static void requireEqual(boolean equal, StorePosition position) {
    if (!equal) {
      throw diverged("its keys differ at revision " + position.revision());
    }
  }

  private static ByteSequence keyAfter(GetResponse page) {
    return page.getKvs().get(page.getKvs().size() - 1).getKey().concat(ZERO_BYTE);
  }

  void verifyKey(ShardedMap cached, StorePosition position, ByteSequence key) {
    GetResponse stored = readAt(position, key, GetOption.builder());
    if (stored.getKvs().isEmpty() ? cached.containsKey(key) : !containsAll(cached, stored)) {
      throw diverged("a key differs at revision " + position.revision());
    }
  }

  private static boolean containsAll(ShardedMap cached, GetResponse page) {
    return page.getKvs().stream().allMatch(kv -> isUnchanged(cached.get(kv.getKey()), kv));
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

  private GetOption.Builder range() {
    return GetOption.builder().withRange(rangeEnd);
  }

  /**
   * The first attempt is serializable, so that a partitioned member rejects it at once. The page is
   * retried, so that such a member cannot fail every list.
   */
  private GetResponse readLaterPage(ByteSequence from, StorePosition position) {
    for (int attempt = 1; ; attempt++) {
      boolean serializable = attempt == 1;
      try {
        return readAt(position, from, range().withSerializable(serializable));
      } catch (EtcdException e) {
        if (mentions(e, "has been compacted")
            || (!serializable && e.getErrorCode() == ErrorCode.OUT_OF_RANGE)
            || attempt == MAX_PAGE_ATTEMPTS) {
          throw e;
        }
        state.await(() -> false, Backoff.after(attempt, timeout));
      }
    }
  }

  private GetResponse readAt(StorePosition position, ByteSequence from, GetOption.Builder option) {
    GetResponse page = readPage(from, option.withRevision(position.revision()));
    if (!position.isReachedBy(page.getHeader())) {
      throw diverged("it went from " + position + " to " + StorePosition.of(page.getHeader()));
    }
    return page;
  }

  private GetResponse readPage(ByteSequence from, GetOption.Builder option) {
    while (true) {
      try {
        return read(from, option.withLimit(pageSize).build());
      } catch (RuntimeException e) {
        EtcdException error = unwrap(e);
        if (pageSize == 1 || !mentions(error, "exceeds maximum size")) {
          throw error;
        }
        pageSize /= 2;
      }
    }
  }

  private boolean hasCapacity() {
    pendingReads.removeIf(CompletableFuture::isDone);
    return pendingReads.size() < MAX_PENDING_READS;
  }

  /** Hedges after one and two fifths of the timeout, in case the member is frozen. */
  private GetResponse read(ByteSequence from, GetOption option) {
    if (!state.await(this::hasCapacity, timeout)) {
      throw timedOut("list", timeout);
    }
    List<CompletableFuture<GetResponse>> attempts = new ArrayList<>();
    for (int fifths : new int[] {1, 1, 3}) {
      if (hasCapacity()) {
        CompletableFuture<GetResponse> attempt = client.getKVClient().get(from, option);
        attempts.add(attempt);
        pendingReads.add(attempt);
        var unused = attempt.whenComplete((response, error) -> state.wakeUp());
      }
      state.await(
          () -> attempts.stream().anyMatch(CompletableFuture::isDone),
          timeout.dividedBy(5).multipliedBy(fifths));
      for (CompletableFuture<GetResponse> attempt : attempts) {
        if (attempt.isDone()) {
          GetResponse response = attempt.join();
          pendingReads.clear();
          return response;
        }
      }
    }
    throw timedOut("list", timeout);
  }
}
