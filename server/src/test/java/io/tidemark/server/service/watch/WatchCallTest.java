package io.tidemark.server.service.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.TokenProvider;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RequestLimiter;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.ResponseLimiter;
import io.tidemark.server.rpc.StallDetector;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.queue.WatchSendQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests backpressure and batching with many watch calls on one manually stepped event loop. */
@Timeout(30)
final class WatchCallTest {
  private static final int MIB = 1 << 20;
  private static final int MAX_BUFFER_BYTES = 5 * MIB;
  private static final ResponseHeaders HEADERS = new ResponseHeaders(1, 2, () -> 3);

  /** A history source that fails the test if it is read. */
  private static final class StubHistorySource implements HistorySource {
    volatile long revision = 1;

    @Override
    public ReadView view() {
      throw new AssertionError("unexpected history read");
    }

    @Override
    public long revision() {
      return revision;
    }

    @Override
    public long compactRevision() {
      return -1;
    }
  }

  /** Fails the test if it has to authenticate a call, because authentication is disabled. */
  private static final TokenProvider UNUSED_TOKENS =
      (token, state) -> {
        throw new AssertionError("authentication is off");
      };

  private final StubHistorySource history = new StubHistorySource();
  private final WatchableStore store =
      new WatchableStore(
          "calls",
          history,
          WatchLimits.defaults(),
          error -> {
            throw new AssertionError(error);
          });
  private final LeaderLossMonitor leaderLossMonitor =
      new LeaderLossMonitor("calls", () -> true, Duration.ofHours(1));
  private final SteppedEventLoop loop = new SteppedEventLoop();
  private final SteppedServerCall.Buffers buffers = new SteppedServerCall.Buffers();
  private final List<SteppedServerCall> calls = new ArrayList<>();
  private final Budget budget =
      new Budget(MAX_BUFFER_BYTES, ClientAccount.Usage.WATCH_RESPONSE_BYTES);
  private Budget pool = Budget.pool(Integer.MAX_VALUE);
  private boolean fewCalls = true;
  private WatchService service;
  private ServerCallHandler<RawRequest, CompositeMessage> handler;

  @BeforeEach
  void start() {
    AuthStore authStore = new AuthStore();
    MethodRegistry methodRegistry = new MethodRegistry(MIB);
    Authorizer authorizer =
        new Authorizer(
            new Authenticator(UNUSED_TOKENS, false),
            authStore,
            () -> {
              throw new AssertionError("unexpected read barrier");
            });
    service = new WatchService(store, authorizer, leaderLossMonitor, methodRegistry, HEADERS);
    service.register();
    var watch = methodRegistry.find(WatchGrpc.getWatchMethod().getFullMethodName());
    assertNotNull(watch);
    handler = watch.getServerCallHandler();
    store.start();
  }

  @AfterEach
  void stop() {
    store.close();
    leaderLossMonitor.close();
    loop.shutdownNow();
  }

  private Attributes connection() {
    return connection(new ClientAccount("connection"));
  }

  private Attributes connection(ClientAccount client) {
    AtomicReference<Attributes> self = new AtomicReference<>();
    Runnable disconnect =
        () ->
            calls.stream()
                .filter(call -> call.connection == self.get())
                .forEach(SteppedServerCall::disconnect);
    Budget.Account account = budget.newAccount(loop);
    StallDetector stallDetector = new StallDetector(loop, disconnect);
    Attributes attributes =
        Attributes.newBuilder()
            .set(CallAttributes.EVENT_LOOP, loop)
            .set(
                CallAttributes.REQUEST_LIMITERS,
                () ->
                    new RequestLimiter(
                        pool.newAccount(loop),
                        pool.newLongLivedAccount(loop),
                        pool.newAccount(loop),
                        loop))
            .set(CallAttributes.HAS_FEW_CALLS, () -> fewCalls)
            .set(
                CallAttributes.RESPONSE_LIMITERS,
                (flow, headers, watch) ->
                    new ResponseLimiter(account.newPermit(flow), stallDetector, () -> 0))
            .set(CallAttributes.ACCOUNT, client)
            .build();
    self.set(attributes);
    return attributes;
  }

  /** Opens {@code count} calls that watch the key, each on its own connection. */
  private List<SteppedServerCall> watch(String key, int count) {
    return watch(key, Stream.generate(this::connection).limit(count).toList());
  }

  private List<SteppedServerCall> watch(String key, List<Attributes> connections) {
    awaitWatchers(); // until the watchers of disconnected calls are gone
    List<SteppedServerCall> opened = new ArrayList<>();
    for (Attributes connection : connections) {
      SteppedServerCall call = new SteppedServerCall(connection, buffers);
      call.setListener(handler.startCall(call, new Metadata()));
      call.create(key);
      opened.add(call);
      calls.add(call);
    }
    awaitWatchers();
    loop.runAll();
    opened.forEach(call -> assertTrue(call.received.get(0).getCreated()));
    return opened;
  }

  /** Waits until the dispatcher thread has synced the watcher of every open call. */
  private void awaitWatchers() {
    loop.runAll();
    runUntil(
        () -> store.stats().synced() == calls.stream().filter(call -> !call.isCancelled()).count());
  }

  /** Publishes a put and waits until the watch streams have been notified. */
  private long put(String key, int valueBytes) {
    long revision = history.revision + 1;
    KeyValue pair =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .setModRevision(revision)
            .build();
    history.revision = revision;
    store.notify(
        List.of(new RevisionBatch(revision, List.of(new Change(false, pair, null)), valueBytes)));
    while (store.notifiedRevision() < revision) {
      loop.step();
    }
    return revision;
  }

  /** Lets five seconds pass, after which a client that reads nothing has stalled. */
  private void runStallChecks() {
    for (int i = 0; i < 5; i++) {
      loop.runTimers();
      loop.runAll();
    }
  }

  private static void spin() {
    assertFalse(Thread.interrupted(), "test timed out");
    Thread.onSpinWait();
  }

  private void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      loop.runAll();
      spin();
    }
  }

  private SteppedServerCall open(Metadata headers) {
    SteppedServerCall call = new SteppedServerCall(connection(), buffers);
    call.setListener(handler.startCall(call, headers));
    return call;
  }

  private Status.Code awaitEnd(SteppedServerCall call) {
    runUntil(() -> call.closeStatus != null);
    return Objects.requireNonNull(call.closeStatus).getCode();
  }

  @ParameterizedTest
  @CsvSource({"grpc-go/1.75.0, OK", "grpc-java-netty/1.70.0, CANCELLED"})
  void halfClosedStreamEndsAfterItsLastResponse(String agent, Status.Code status) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER), agent);
    SteppedServerCall call = open(headers);
    call.create("a");
    call.cancelAndHalfClose();
    assertEquals(status, awaitEnd(call));
    assertEquals(
        List.of(false, true), call.received.stream().map(WatchResponse::getCanceled).toList());
    assertEquals(0, pool.usedBytes());
  }

  @Test
  void watcherWithoutRoomEndsItsStreamUnlessThatStreamHoldsTheMemory() {
    pool = Budget.pool(90 * 451 * 8 / 7 + 1); // 90 watchers, of which one client gets 8/9
    SteppedServerCall greedy = open(new Metadata());
    for (int i = 1; i <= 100; i++) {
      int responses = i;
      greedy.create("a");
      runUntil(() -> greedy.received.size() == responses);
    }
    assertEquals(20, greedy.received.stream().filter(WatchResponse::getCanceled).count());
    assertNull(greedy.closeStatus);
    for (int i = 0; i < 10; i++) {
      SteppedServerCall other = open(new Metadata());
      other.create("a");
      runUntil(() -> other.received.size() == 1);
    }
    SteppedServerCall late = open(new Metadata());
    late.create("a");
    assertEquals(Status.Code.UNAVAILABLE, awaitEnd(late));
    assertEquals(List.of(), late.received);
  }

  @Test
  void smallResponsesAreChargedAndWaitWhenManyCallsAreOpen() {
    fewCalls = false;
    SteppedServerCall call = watch("a", 1).get(0);
    call.clientReading = false;
    long first = put("a", 10);
    loop.runAll();
    long second = put("a", 10);
    loop.runAll();
    assertEquals(List.of(first), call.events());
    long eventBytes = call.received.get(1).toBuilder().clearHeader().build().getSerializedSize();
    assertEquals(
        eventBytes + WatchSendQueue.MESSAGE_OVERHEAD_BYTES + WatchCall.BUFFER_OVERHEAD_BYTES,
        budget.usedBytes());
    call.resumeReading();
    loop.runAll();
    assertEquals(List.of(first, second), call.events());
    assertEquals(0, budget.usedBytes());
  }

  @Test
  void outOfMemoryEndsOnlyTheAffectedCall() {
    List<SteppedServerCall> three = watch("a", 3);
    three.get(1).failure = new OutOfMemoryError("no buffer");
    long revision = put("a", 10);
    loop.runAll();
    assertEquals(List.of(revision), three.get(0).events());
    assertEquals(List.of(), three.get(1).events());
    assertEquals(List.of(revision), three.get(2).events());
    assertNull(three.get(0).closeStatus);
    assertNotNull(three.get(1).closeStatus);
    assertEquals(2, store.stats().streams());
  }

  @Test
  void waitingRevisionsShareABufferButNotAResponse() {
    SteppedServerCall call = watch("a", 1).get(0);
    call.clientReading = false;
    List<Long> revisions = Stream.generate(() -> put("a", 10)).limit(100).toList();
    loop.runAll();
    call.resumeReading();
    loop.runAll();
    assertEquals(revisions, call.events());
    assertEquals(
        revisions,
        call.received.stream()
            .skip(1)
            .map(response -> response.getHeader().getRevision())
            .toList());
    assertEquals(3, call.writes); // the creation, the first revision, and all others
  }

  @Test
  void responseIsWrittenWhileItsRequestIsRead() {
    SteppedServerCall call = open(new Metadata());
    call.create("a");
    assertEquals(1, call.writes);
    call.flush();
    call.cancelAndHalfClose();
    assertEquals(2, call.writes);
  }

  @Test
  void createRequestOvertakesThoseOfAClientWithManyStreams() {
    WatchRequest create =
        WatchRequest.newBuilder().setCreateRequest(WatchCreateRequest.getDefaultInstance()).build();
    for (int i = 0; i < 50; i++) {
      open(new Metadata()).flood(create);
    }
    assertEquals(50 * WatchCall.REQUESTS_PER_TURN, store.stats().watchers());
    loop.step();
    assertEquals(50 * WatchCall.REQUESTS_PER_TURN + 1024, store.stats().watchers());

    SteppedServerCall quiet = open(new Metadata());
    quiet.create("a");
    assertTrue(quiet.received.get(0).getCreated());
  }

  @Test
  void largeFanOutYieldsToOtherTasks() {
    List<SteppedServerCall> many = watch("a", 3 * WatchSendScheduler.MAX_CALLS_PER_RUN);
    put("a", 10);
    Set<Long> served = new TreeSet<>();
    while (loop.step()) {
      served.add(many.stream().filter(call -> call.writes == 2).count());
    }
    assertEquals(Set.of(128L, 256L, 384L), served);
  }

  @Test
  void requestsPauseWhileTheirResponsesAreUnread() {
    SteppedServerCall call = open(new Metadata());
    WatchCreateRequest invalid =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("b"))
            .setRangeEnd(ByteString.copyFromUtf8("a"))
            .build();
    call.clientReading = false;
    call.flood(WatchRequest.newBuilder().setCreateRequest(invalid).build());
    loop.runAll();
    assertEquals(1, call.received.size());
    assertEquals(1024 * 256, pool.usedBytes());
    call.resumeReading();
    while (call.received.size() < 10_000) { // spans many pauses and resumptions
      assertTrue(loop.step());
    }
  }

  @Test
  void bytesSentPerLoopIterationAreBounded() {
    List<SteppedServerCall> many = watch("a", 20);
    long revision = put("a", MIB);
    loop.runAll();
    many.forEach(call -> assertEquals(List.of(revision), call.events()));
    assertTrue(
        buffers.peakBytes < WatchSendScheduler.MAX_BYTES_PER_RUN + 2 * MIB,
        () -> "" + buffers.peakBytes);
  }

  @Test
  void clientsThatDoNotReadHoldNoMoreThanTheBudget() {
    List<SteppedServerCall> stalled = watch("a", 20);
    SteppedServerCall small = watch("b", 1).get(0);
    stalled.forEach(call -> call.clientReading = false);
    long revision = put("a", MIB);
    loop.runAll();
    List<SteppedServerCall> holders =
        stalled.stream().filter(call -> call.events().equals(List.of(revision))).toList();
    assertEquals(4, holders.size());
    assertTrue(buffers.bytes <= MAX_BUFFER_BYTES, () -> "" + buffers.bytes);
    long other = put("b", 10);
    loop.runAll();
    assertEquals(List.of(other), small.events());
    holders.get(0).disconnect();
    loop.runAll();
    assertEquals(5, stalled.stream().filter(call -> !call.events().isEmpty()).count());
    SteppedServerCall waiting =
        stalled.stream().filter(call -> call.events().isEmpty()).findFirst().orElseThrow();
    waiting.disconnect();
    for (SteppedServerCall call : stalled) {
      call.resumeReading();
      loop.runAll();
      assertTrue(buffers.bytes <= MAX_BUFFER_BYTES, () -> "" + buffers.bytes);
    }
    stalled.stream()
        .filter(call -> call != waiting)
        .forEach(call -> assertEquals(List.of(revision), call.events()));
    assertEquals(0, buffers.bytes);
  }

  @Test
  void stalledClientBlocksOnlyItself() {
    ClientAccount user = new ClientAccount("user");
    List<SteppedServerCall> stalled =
        watch("a", Stream.generate(() -> connection(user)).limit(20).toList());
    stalled.forEach(call -> call.clientReading = false);
    long first = put("a", MIB);
    loop.runAll();
    assertEquals(4, stalled.stream().filter(call -> !call.events().isEmpty()).count());

    List<SteppedServerCall> reading = watch("a", 10);
    long second = put("a", MIB / 2);
    loop.runAll();
    reading.forEach(call -> assertEquals(List.of(second), call.events()));
    for (SteppedServerCall call : stalled) {
      call.resumeReading();
      loop.runAll();
    }
    // The second event exceeded the connection's share of the send queues, so some watchers are
    // victims, which the dispatcher thread retries as the queues drain.
    awaitWatchers();
    loop.runAll();
    stalled.forEach(call -> assertEquals(List.of(first, second), call.events()));
  }

  @Test
  void clientsThatDoNotReadLoseTheirConnectionsWhenOthersWait() {
    List<SteppedServerCall> stalled = watch("a", 4);
    stalled.forEach(call -> call.clientReading = false);
    long first = put("a", MIB);
    loop.runAll();
    stalled.forEach(call -> assertEquals(List.of(first), call.events()));
    runStallChecks();
    assertEquals(4, store.stats().streams()); // no call is waiting for capacity
    SteppedServerCall reading = watch("b", 1).get(0);
    long second = put("b", MIB + MIB / 4);
    loop.runAll();
    assertEquals(List.of(), reading.events());
    loop.runTimers();
    loop.runAll();
    assertEquals(List.of(second), reading.events());
    assertEquals(4, store.stats().streams()); // one disconnect freed enough capacity
    stalled.forEach(SteppedServerCall::resumeReading);
    loop.runAll();
    assertEquals(0, buffers.bytes);
  }

  /** Only the first call has sent its response, so only its queue is empty. */
  @Test
  void clientWhoseStreamsFillAllQueuesIsDisconnected() {
    List<SteppedServerCall> stalled = watch("a", Collections.nCopies(450, connection()));
    stalled.forEach(call -> call.clientReading = false);
    put("a", MIB);
    loop.runAll();
    assertTrue(store.stats().victims() > 0);
    runStallChecks();
    stalled.forEach(call -> assertTrue(call.isCancelled()));
  }

  @Test
  void unreadSmallResponsesAreBounded() {
    List<SteppedServerCall> stalled = watch("a", Collections.nCopies(400, connection()));
    SteppedServerCall reading = watch("b", 1).get(0);
    stalled.forEach(call -> call.clientReading = false);
    long first = put("a", 60 * 1024);
    loop.runAll();
    // 75 responses exhaust the client's share, and one more fits into the reserve.
    assertEquals(75 + 1, stalled.stream().filter(call -> !call.events().isEmpty()).count());
    long other = put("b", 10);
    loop.runAll();
    assertEquals(List.of(other), reading.events());
    stalled.forEach(SteppedServerCall::resumeReading);
    loop.runAll();
    stalled.forEach(call -> assertEquals(List.of(first), call.events()));
    assertEquals(0, buffers.bytes);
  }

  @Test
  void clientWithUnreadSmallResponsesIsDisconnectedOnlyWhenBlockingOthers() {
    SteppedServerCall small = watch("s", 1).get(0);
    small.clientReading = false;
    put("s", Responder.UNTRACKED_RESPONSE_BYTES);
    watch("a", 6).forEach(call -> call.clientReading = false);
    put("a", MIB);
    loop.runAll();
    runStallChecks();
    assertFalse(small.isCancelled());

    fillSmallResponseBudget(1000, Responder.UNTRACKED_RESPONSE_BYTES);
    runStallChecks();
    assertTrue(small.isCancelled());
  }

  @Test
  void tinyResponsesBypassExhaustedBudget() {
    SteppedServerCall reading = watch("b", 1).get(0);
    fillSmallResponseBudget(200);
    long tiny = put("b", 500);
    loop.runAll();
    put("b", 70_000);
    loop.runAll();
    assertEquals(List.of(tiny), reading.events());
  }

  @Test
  void tinyResponsesAreNotCoalescedIntoOneThatWouldBlock() {
    SteppedServerCall reading = watch("b", 1).get(0);
    fillSmallResponseBudget(400, 20_000);
    List<Long> revisions = List.of(put("b", 500), put("b", 500), put("b", 500));
    loop.runAll();
    assertEquals(revisions, reading.events());
    assertEquals(1 + 3, reading.received.size());
  }

  @Test
  void smallResponseUsesTheReserveAndALargerOneIsSentOnceBudgetIsReleased() {
    SteppedServerCall reading = watch("b", 1).get(0);
    List<SteppedServerCall> stalledCalls = fillSmallResponseBudget(85);
    long small = put("b", 2_000);
    long larger = put("b", 100_000);
    loop.runAll();
    assertEquals(List.of(small), reading.events());

    stalledCalls.subList(0, 2).forEach(SteppedServerCall::resumeReading);
    loop.runAll();
    assertEquals(List.of(small, larger), reading.events());
  }

  /** Opens calls that each leave a small response unread. 85 of them exhaust the budget. */
  private List<SteppedServerCall> fillSmallResponseBudget(int count) {
    return fillSmallResponseBudget(count, 60 * 1024);
  }

  private List<SteppedServerCall> fillSmallResponseBudget(int count, int valueBytes) {
    List<SteppedServerCall> stalled = watch("clog", count);
    stalled.forEach(call -> call.clientReading = false);
    put("clog", valueBytes);
    loop.runAll();
    return stalled;
  }

  @Test
  void responseLargerThanBudgetIsSentExclusively() {
    List<SteppedServerCall> two = watch("a", 2);
    long revision = put("a", MAX_BUFFER_BYTES + MIB);
    loop.runAll();
    two.forEach(call -> assertEquals(List.of(revision), call.events()));
    assertTrue(buffers.peakBytes < MAX_BUFFER_BYTES + 2 * MIB, () -> "" + buffers.peakBytes);
  }
}
