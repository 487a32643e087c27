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
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.request.TokenProvider;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.model.WatchLimits;
import java.time.Duration;
import java.util.ArrayList;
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

/** Tests backpressure and batching with many watch calls on one manually stepped event loop. */
@Timeout(30)
final class WatchCallTest {
  private static final int MIB = 1 << 20;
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
          WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
          MemoryBudget.DEFAULT.heap().threads().clientEventLoops(),
          error -> {
            throw new AssertionError(error);
          });
  private final StreamTerminator streamTerminator =
      new StreamTerminator("calls", () -> true, Duration.ofHours(1));
  private final SteppedEventLoop loop = new SteppedEventLoop();
  private final SteppedServerCall.Buffers buffers = new SteppedServerCall.Buffers();
  private final List<SteppedServerCall> calls = new ArrayList<>();
  private final MemoryPool pool = new MemoryPool(1L << 40, 1L << 40);
  private WatchService service;
  private ServerCallHandler<RawRequest, ByteString> handler;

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
    service = new WatchService(store, authorizer, streamTerminator, methodRegistry, HEADERS);
    service.register();
    var watch = methodRegistry.find(WatchGrpc.getWatchMethod().getFullMethodName());
    assertNotNull(watch);
    handler = watch.getServerCallHandler();
    store.start();
  }

  @AfterEach
  void stop() {
    store.close();
    streamTerminator.close();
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
    Attributes attributes =
        Attributes.newBuilder()
            .set(CallAttributes.EVENT_LOOP, loop)
            .set(CallAttributes.MEMORY, pool.open(client, loop, disconnect))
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

  @Test
  void halfClosedStreamEndsAfterItsLastResponse() {
    SteppedServerCall call = open(new Metadata());
    call.create("a");
    call.cancelAndHalfClose();
    assertEquals(Status.Code.CANCELLED, awaitEnd(call));
    assertEquals(
        List.of(false, true), call.received.stream().map(WatchResponse::getCanceled).toList());
    assertEquals(0, pool.usedBytes());
  }

  @Test
  void nothingIsWrittenWhileABufferIsUnread() {
    SteppedServerCall call = watch("a", 1).get(0);
    call.clientReading = false;
    long first = put("a", 10);
    loop.runAll();
    long second = put("a", 10);
    loop.runAll();
    assertEquals(List.of(first), call.events());
    call.resumeReading();
    loop.runAll();
    assertEquals(List.of(first, second), call.events());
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
        buffers.peakBytes < WatchSendScheduler.MAX_BYTES_PER_RUN + 2 * MemoryPool.MAX_PART_BYTES,
        () -> "" + buffers.peakBytes);
  }
}
