package io.tidemark.it.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.tidemark.it.kv.OverloadIT.prefix;
import static io.tidemark.it.kv.SlowClient.Protocol.GRPC;
import static io.tidemark.it.kv.SlowClient.Protocol.HTTP;
import static io.tidemark.it.kv.SlowClient.Protocol.WEBSOCKET;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.tools.client.WatchProbe;
import java.io.EOFException;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The rows of {@link SlowClientIT}: the methods that stream or have large messages. The sizes suit
 * a member with 256 MiB, whose read threads, catch-up tasks and ring each hold 1.5 MiB.
 *
 * <p>Health's Watch has no row, because it sends a few bytes in all. LeaseLeases is sent like
 * LeaseTimeToLive, and the lists of users, roles and members are held whole.
 */
enum SlowWorkload {
  // This row is first, so that the ring of recent revisions is the same whenever it runs.
  WATCH_CATCH_UP(run -> run.watch(run.request("history", run.historyRevision), () -> {}), GRPC),
  RANGE(run -> run.range("medium", false), GRPC, WEBSOCKET),
  RANGE_OF_ONE_VALUE(run -> run.range("single", false), GRPC),
  RANGE_IN_CHUNKS(run -> run.range("large", false), GRPC, HTTP),
  RANGE_SORTED(run -> run.range("large", true), GRPC),
  RANGE_STREAM(Run::rangeStream, GRPC),
  TXN_THAT_READS(Run::readingTxn, GRPC, HTTP),
  LEASE_TIME_TO_LIVE(Run::timeToLive, GRPC),
  LEASE_KEEP_ALIVE(Run::keepAlive, GRPC),
  SNAPSHOT(Run::snapshot, GRPC),
  WATCH_LARGE_VALUES(Run::watchValues, GRPC, HTTP, WEBSOCKET),
  WATCH_LARGE_REVISION(run -> run.watchDeletion("whole", false), GRPC, HTTP),
  WATCH_FRAGMENTS(run -> run.watchDeletion("fragments", true), GRPC, HTTP),
  OBSERVE(Run::observe, GRPC),
  WATCH_COALESCED(Run::watchCoalesced, GRPC),
  PUT(Run::put, GRPC),
  TXN_THAT_WRITES(Run::writingTxn, GRPC, HTTP),
  PUT_WITH_PREV_KV(Run::overwrite, GRPC),
  TXN_WITH_FAILED_COMPARE(Run::failedCompare, GRPC, HTTP),
  DELETE_RANGE_WITH_PREV_KV(Run::delete, GRPC);

  private static final int MB = 1_000_000;
  private static final long TTL = 3600;

  /** The ID of the lease that has keys. The next ID has none. */
  private static final long LEASE = 1;

  private static final String LEASED = "leased/" + "k".repeat(400);

  interface Script {
    void run(Run run) throws Exception;
  }

  @SuppressWarnings("ImmutableEnumChecker")
  final Script script;

  @SuppressWarnings("ImmutableEnumChecker")
  final List<SlowClient.Protocol> protocols;

  SlowWorkload(Script script, SlowClient.Protocol... protocols) {
    this.script = script;
    this.protocols = List.of(protocols);
  }

  /** Returns whether the fast client's writes give events to the slow clients of this row. */
  boolean watches() {
    return compareTo(WATCH_LARGE_VALUES) >= 0 && compareTo(WATCH_COALESCED) <= 0;
  }

  /**
   * Returns the heap that a frozen client may hold besides its connection and its call: a request
   * that is still arriving, or a message that cannot be read again.
   */
  long heldBytes() {
    return this == WATCH_COALESCED || this == PUT || this == TXN_THAT_WRITES ? 3 * MB / 2 : 0;
  }

  static void createKeys(StoreModel store) {
    for (long id = LEASE; id <= LEASE + 1; id++) {
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL).build();
      assertEquals(id, store.client.lease().leaseGrant(grant).getID());
    }
    for (int from = 0; from < 2000; from += 125) {
      TxnRequest.Builder txn = store.puts(LEASED, from, from + 125, 1).toBuilder();
      txn.getSuccessBuilderList().forEach(op -> op.getRequestPutBuilder().setLease(LEASE));
      store.write(txn.build());
    }
  }

  /**
   * Replaces what the ranges read, discards the history, and writes some to catch up on.
   *
   * @return the first revision of that
   */
  static long rewriteAndCompact(StoreModel store) {
    store.write("single", 1, MB);
    store.write("medium", 100, 10_000);
    store.write("large", 120, 25_000);
    store.write("election", 1, 1);
    long revision = store.compact();
    for (int from = 0; from < 100; from += 5) {
      store.write(store.puts("history", from, from + 5, 25_000));
    }
    return revision + 1;
  }

  /** One call of one client, with the checks of its responses. */
  static final class Run {
    private static final AtomicInteger DIRECTORIES = new AtomicInteger();

    private final SlowClient client;
    private final StoreModel store;
    private final long historyRevision;
    private final Consumer<Runnable> onWatching;
    private final BooleanSupplier writesHaveEnded;
    private final String ownDirectory = "own" + DIRECTORIES.incrementAndGet();

    /**
     * Prepares a call.
     *
     * @param onWatching is called when a watcher exists, with writes that give it events
     * @param writesHaveEnded whether all writes have been made that a watcher must receive
     */
    Run(
        SlowClient client,
        StoreModel store,
        long historyRevision,
        Consumer<Runnable> onWatching,
        BooleanSupplier writesHaveEnded) {
      this.client = client;
      this.store = store;
      this.historyRevision = historyRevision;
      this.onWatching = onWatching;
      this.writesHaveEnded = writesHaveEnded;
    }

    private <Q extends Message, R extends Message> SlowClient.Responses<R> call(
        MethodDescriptor<Q, R> method, String path, Q request) throws IOException {
      return client.call(method, path, List.of(request));
    }

    private void range(String directory, boolean descending) throws Exception {
      List<KeyValue> expected = new ArrayList<>(store.kvs(directory));
      RangeRequest.Builder request = prefix(directory).toBuilder();
      if (descending) {
        request.setSortTarget(RangeRequest.SortTarget.VALUE);
        request.setSortOrder(RangeRequest.SortOrder.DESCEND);
        expected.sort(
            Comparator.comparing(
                KeyValue::getValue, ByteString.unsignedLexicographicalComparator().reversed()));
      }
      assertRange(expected, call(KVGrpc.getRangeMethod(), "kv/range", request.build()).next());
    }

    private void rangeStream() throws Exception {
      List<KeyValue> expected = store.kvs("large");
      var responses = call(KVGrpc.getRangeStreamMethod(), "", prefix("large"));
      RangeResponse.Builder merged = RangeResponse.newBuilder();
      try {
        while (!merged.hasHeader()) {
          merged.mergeFrom(responses.next().getRangeResponse());
        }
        assertRange(expected, merged.build());
      } catch (EOFException e) {
        // As in etcd, a compaction ends this call, though only between two messages.
        assertTrue(String.valueOf(e.getMessage()).contains("has been compacted"), e::toString);
        assertFalse(expected.equals(store.kvs("large")), "nothing has been compacted");
        assertEqual(expected.subList(0, merged.getKvsCount()), merged.getKvsList());
      }
    }

    private void readingTxn() throws Exception {
      List<String> directories = List.of("medium", "single");
      List<List<KeyValue>> expected = directories.stream().map(store::kvs).toList();
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      directories.forEach(directory -> txn.addSuccessBuilder().setRequestRange(prefix(directory)));
      TxnResponse response = call(KVGrpc.getTxnMethod(), "kv/txn", txn.build()).next();
      for (int i = 0; i < expected.size(); i++) {
        assertRange(expected.get(i), response.getResponses(i).getResponseRange());
      }
    }

    private void timeToLive() throws Exception {
      var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build();
      var response = call(LeaseGrpc.getLeaseTimeToLiveMethod(), "", request).next();
      assertEquals(TTL, response.getGrantedTTL());
      assertEqual(
          store.kvs(LEASED).stream().map(KeyValue::getKey).toList(), response.getKeysList());
    }

    private void keepAlive() throws Exception {
      List<LeaseKeepAliveRequest> requests =
          new Random(0)
              .longs(3000, LEASE, LEASE + 2)
              .mapToObj(id -> LeaseKeepAliveRequest.newBuilder().setID(id).build())
              .toList();
      var responses = client.call(LeaseGrpc.getLeaseKeepAliveMethod(), "", requests);
      for (LeaseKeepAliveRequest request : requests) {
        LeaseKeepAliveResponse response = responses.next();
        assertEquals(List.of(request.getID(), TTL), List.of(response.getID(), response.getTTL()));
      }
    }

    /** The last message is the checksum of the others. */
    private void snapshot() throws Exception {
      var responses =
          call(MaintenanceGrpc.getSnapshotMethod(), "", SnapshotRequest.getDefaultInstance());
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      SnapshotResponse response;
      do {
        response = responses.next();
        digest.update(response.getBlob().asReadOnlyByteBuffer());
      } while (response.getRemainingBytes() > 0);
      assertEquals(ByteString.copyFrom(digest.digest()), responses.next().getBlob());
    }

    private void put() throws Exception {
      TxnRequest txn = store.puts(ownDirectory, 0, 1, MB);
      var response = call(KVGrpc.getPutMethod(), "", txn.getSuccess(0).getRequestPut()).next();
      assertWritten(txn, response.getHeader().getRevision());
    }

    private void writingTxn() throws Exception {
      TxnRequest txn = store.puts(ownDirectory, 0, 100, 10_000);
      assertWritten(
          txn, call(KVGrpc.getTxnMethod(), "kv/txn", txn).next().getHeader().getRevision());
    }

    private void assertWritten(TxnRequest txn, long revision) {
      store.record(txn, revision);
      assertRange(store.kvs(ownDirectory), store.client.range(prefix(ownDirectory)).orThrow());
      store.delete(ownDirectory);
    }

    private void overwrite() throws Exception {
      store.write(ownDirectory, 1, MB);
      KeyValue previous = store.kvs(ownDirectory).get(0);
      PutRequest put = PutRequest.newBuilder().setKey(previous.getKey()).setPrevKv(true).build();
      assertEqual(
          List.of(previous), List.of(call(KVGrpc.getPutMethod(), "", put).next().getPrevKv()));
    }

    /** Kubernetes gets the current object in this way when an update conflicts. */
    private void failedCompare() throws Exception {
      List<KeyValue> expected = store.kvs("single");
      TxnRequest.Builder txn = store.puts("single", 0, 1, 1).toBuilder();
      txn.addCompareBuilder().setKey(expected.get(0).getKey()).setVersion(0);
      txn.addFailureBuilder().setRequestRange(prefix("single"));
      TxnResponse response = call(KVGrpc.getTxnMethod(), "kv/txn", txn.build()).next();
      assertRange(expected, response.getResponses(0).getResponseRange());
    }

    private void delete() throws Exception {
      store.write(ownDirectory, 100, 10_000);
      DeleteRangeRequest request = StoreModel.deletion(ownDirectory).setPrevKv(true).build();
      var response = call(KVGrpc.getDeleteRangeMethod(), "", request).next();
      assertEqual(store.kvs(ownDirectory), response.getPrevKvsList());
    }

    private WatchCreateRequest.Builder request(String directory, long revision) {
      return WatchProbe.request(directory + "/", directory + "0", revision);
    }

    private WatchCreateRequest.Builder request(String directory) {
      return request(directory, store.revision() + 1);
    }

    private void watchValues() throws Exception {
      watch(request("values"), () -> store.write("values", 4, MB / 2));
    }

    private void watchDeletion(String directory, boolean fragment) throws Exception {
      watch(
          request(directory)
              .addFilters(WatchCreateRequest.FilterType.NOPUT)
              .setPrevKv(true)
              .setFragment(fragment),
          () -> {
            store.write(directory, 120, 25_000);
            store.delete(directory);
          });
    }

    private void watch(WatchCreateRequest.Builder request, Runnable writes) throws Exception {
      List<Event> events = receive(request, writes);
      assertEqual(expected(request), events);
    }

    private void watchCoalesced() throws Exception {
      client.addHeader(ClientOptions.COALESCE_HEADER, "true");
      WatchCreateRequest.Builder request = request("coalesced");
      List<Event> events = receive(request, () -> store.write("coalesced", 20, 100_000));
      assertSubsequence(expected(request), events);
      Map<String, KeyValue> mirror = new TreeMap<>();
      events.forEach(event -> mirror.put(event.getKv().getKey().toStringUtf8(), event.getKv()));
      assertEqual(store.kvs("coalesced"), List.copyOf(mirror.values()));
    }

    private List<Event> expected(WatchCreateRequest.Builder request) {
      String directory = request.getKey().toStringUtf8().replace("/", "");
      return store.events(directory, request.getStartRevision()).stream()
          .filter(e -> request.getFiltersCount() == 0 || e.getType() == Event.EventType.DELETE)
          .map(e -> request.getPrevKv() ? e : e.toBuilder().clearPrevKv().build())
          .toList();
    }

    /** Returns a watcher's events, up to the last that is expected. */
    private List<Event> receive(WatchCreateRequest.Builder request, Runnable writes)
        throws Exception {
      WatchRequest create = WatchRequest.newBuilder().setCreateRequest(request).build();
      var responses = call(WatchGrpc.getWatchMethod(), "watch", create);
      assertTrue(responses.next().getCreated());
      onWatching.accept(writes);
      List<Event> events = new ArrayList<>();
      long completeRevision = 0;
      while (!writesHaveEnded.getAsBoolean()
          || completeRevision < last(expected(request)).getKv().getModRevision()) {
        WatchResponse response = responses.next();
        assertFalse(response.getCanceled(), response::toString);
        assertTrue(request.getFragment() || !response.getFragment(), "an unwanted fragment");
        assertTrue(
            response.getEvents(0).getKv().getModRevision() > completeRevision,
            "a revision has been split or repeated");
        events.addAll(response.getEventsList());
        if (!response.getFragment()) {
          completeRevision = last(events).getKv().getModRevision();
        }
      }
      return events;
    }

    /** As in etcd, an observer skips the values that have been compacted. */
    private void observe() throws Exception {
      var request = LeaderRequest.newBuilder().setName(copyFromUtf8("election")).build();
      var responses = call(ElectionGrpc.getObserveMethod(), "", request);
      List<KeyValue> values = new ArrayList<>(List.of(responses.next().getKv()));
      onWatching.accept(() -> store.write("election", 1, MB));
      while (!writesHaveEnded.getAsBoolean() || !store.kvs("election").contains(last(values))) {
        values.add(responses.next().getKv());
      }
      assertSubsequence(store.events("election", 0).stream().map(Event::getKv).toList(), values);
    }
  }

  private static <T> T last(List<T> list) {
    return list.get(list.size() - 1);
  }

  private static void assertRange(List<KeyValue> expected, RangeResponse response) {
    assertEqual(expected, response.getKvsList());
    assertEquals(expected.size(), response.getCount());
  }

  /** Compares lists that are too large to print. */
  private static <T> void assertEqual(List<T> expected, List<T> actual) {
    assertEquals(-1, Arrays.mismatch(expected.toArray(), actual.toArray()), "first difference");
  }

  private static <T> void assertSubsequence(List<T> all, List<T> actual) {
    assertEqual(all.stream().filter(actual::contains).toList(), actual);
  }
}
