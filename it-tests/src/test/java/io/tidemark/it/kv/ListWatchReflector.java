package io.tidemark.it.kv;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache of all objects under a prefix, modeled on the Kubernetes reflector. It lists the objects
 * page by page at a single revision, and then watches from the next revision. The test relists if
 * the watch is cancelled by a compaction.
 *
 * <p>Confined to the test thread, except that any thread may call {@link #requestProgress}.
 */
final class ListWatchReflector implements AutoCloseable {
  private static final int PAGE_SIZE = 500;
  private static final Duration STREAM_END_TIMEOUT = Duration.ofSeconds(30);

  /** The result of a complete paginated list. */
  record Listing(long revision, Map<ByteString, KeyValue> objects) {}

  /** A finished watch, and all responses received on its stream. */
  record CompletedWatch(WatchCreateRequest request, List<WatchResponse> responses) {}

  private final MemberClient member;
  private final String prefix;
  private final Map<ByteString, KeyValue> objects = new HashMap<>();
  private final List<Listing> listings = new ArrayList<>();
  private final List<CompletedWatch> watches = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private long revision;
  private @Nullable WatchCreateRequest request;
  private volatile @Nullable WatchProbe stream;

  ListWatchReflector(MemberClient member, String prefix) {
    this.member = member;
    this.prefix = prefix;
  }

  /**
   * Replaces the cache with the store's current contents. Starts over if the list revision is
   * compacted between pages.
   */
  void list() {
    boolean listed = false;
    while (!listed) {
      listed = listOnce();
    }
  }

  private boolean listOnce() {
    Map<ByteString, KeyValue> listed = new HashMap<>();
    ByteString from = ByteString.copyFromUtf8(prefix);
    long listRevision = 0;
    long remaining = -1;
    while (true) {
      CallResult<RangeResponse> callResult = member.range(pageRequest(from, listRevision));
      if (!callResult.isSuccess() && listRevision > 0 && isCompacted(callResult)) {
        return false;
      }
      RangeResponse response = callResult.orThrow();
      if (listRevision == 0) {
        listRevision = response.getHeader().getRevision();
        remaining = response.getCount();
      }
      if (response.getCount() != remaining) {
        violations.add("count " + response.getCount() + " instead of " + remaining);
      }
      if (response.getKvsCount() != Math.min(PAGE_SIZE, remaining)) {
        violations.add("page of " + response.getKvsCount() + " when " + remaining + " remained");
      }
      remaining -= response.getKvsCount();
      if (response.getMore() != (remaining > 0)) {
        violations.add("more=" + response.getMore() + " when " + remaining + " remained");
      }
      for (KeyValue object : response.getKvsList()) {
        listed.put(object.getKey(), object);
        from = object.getKey().concat(ByteString.copyFrom(new byte[] {0}));
      }
      if (!response.getMore()) {
        listings.add(new Listing(listRevision, listed));
        objects.clear();
        objects.putAll(listed);
        revision = listRevision;
        return true;
      }
    }
  }

  private static boolean isCompacted(CallResult<?> callResult) {
    return callResult
        .describe()
        .equals(
            Status.Code.OUT_OF_RANGE + " etcdserver: mvcc: required revision has been compacted");
  }

  private RangeRequest pageRequest(ByteString from, long listRevision) {
    return RangeRequest.newBuilder()
        .setKey(from)
        .setRangeEnd(ByteString.copyFromUtf8(rangeEnd()))
        .setLimit(PAGE_SIZE)
        .setRevision(listRevision)
        .build();
  }

  private String rangeEnd() {
    int last = prefix.length() - 1;
    return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
  }

  /** Opens a stream with one watch that starts just after the cache's revision. */
  void watch() {
    WatchCreateRequest create =
        WatchProbe.request(prefix, rangeEnd(), revision + 1).setPrevKv(true).build();
    request = create;
    WatchProbe opened = member.watch();
    opened.create(create);
    opened.awaitCreated(0);
    stream = opened;
  }

  /** Sends a progress request if a stream is open. */
  synchronized void requestProgress() {
    WatchProbe current = stream;
    if (current != null) {
      current.requestProgress();
    }
  }

  /** Returns the responses received so far on the current stream. */
  List<WatchResponse> responses() {
    WatchProbe current = stream;
    return current == null ? List.of() : current.responses();
  }

  /**
   * Returns whether the current watch has been cancelled, as it is when its revision is compacted.
   */
  boolean isCanceled() {
    return responses().stream().anyMatch(WatchResponse::getCanceled);
  }

  /** Closes the stream to simulate a broken connection, and applies its responses to the cache. */
  void disconnect() {
    WatchProbe current = stream;
    WatchCreateRequest created = request;
    if (current == null || created == null) {
      throw new IllegalStateException("no watch stream is open");
    }
    synchronized (this) {
      stream = null;
      current.close();
    }
    current.awaitEnd(STREAM_END_TIMEOUT);
    List<WatchResponse> responses = withoutProgressAfterCancel(current.responses());
    responses.forEach(this::apply);
    watches.add(new CompletedWatch(created, responses));
  }

  /**
   * Drops the stream-wide progress notifications that arrived after the stream's only watch was
   * cancelled.
   */
  private static List<WatchResponse> withoutProgressAfterCancel(List<WatchResponse> responses) {
    List<WatchResponse> own = new ArrayList<>();
    boolean canceled = false;
    for (WatchResponse response : responses) {
      canceled |= response.getCanceled();
      if (!canceled || response.getWatchId() >= 0) {
        own.add(response);
      }
    }
    return own;
  }

  private void apply(WatchResponse response) {
    for (Event event : response.getEventsList()) {
      KeyValue object = event.getKv();
      if (event.getType() == Event.EventType.DELETE) {
        objects.remove(object.getKey());
      } else {
        objects.put(object.getKey(), object);
      }
      revision = object.getModRevision();
    }
    boolean isProgressNotify =
        response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled();
    if (isProgressNotify && response.getHeader().getRevision() < revision) {
      violations.add("progress " + response.getHeader().getRevision() + " after event " + revision);
    }
  }

  /** Returns the revision of the last list or of the last applied event, whichever is later. */
  long revision() {
    return revision;
  }

  Map<ByteString, KeyValue> objects() {
    return Map.copyOf(objects);
  }

  List<Listing> listings() {
    return List.copyOf(listings);
  }

  List<CompletedWatch> watches() {
    return List.copyOf(watches);
  }

  /**
   * Returns a description of each list page and progress notification that violated the API's
   * guarantees.
   */
  List<String> violations() {
    return List.copyOf(violations);
  }

  @Override
  public void close() {
    WatchProbe current = stream;
    if (current != null) {
      current.close();
    }
  }
}
