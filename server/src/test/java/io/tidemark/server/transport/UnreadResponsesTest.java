package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.service.KvService;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.statemachine.kv.KvReader;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that clients that do not read their responses do not block other clients. */
@Timeout(60)
final class UnreadResponsesTest {
  private static final int LARGE_BYTES = 100 * 1024;
  private static final int MIB = 1024 * 1024;

  @TempDir Path data;
  private SingleMemberCluster server;
  private ServiceFixture services;

  @BeforeEach
  void start() throws Exception {
    server = SingleMemberCluster.start(data);
    services = new ServiceFixture(server.member);
  }

  @AfterEach
  void stop() {
    services.close();
    server.close();
  }

  private FakeServerCall range(long limit) {
    return services.call(
        KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setLimit(limit).build());
  }

  /** Registers a Range method whose first attempt runs on the calling thread. */
  private void serve(
      ReadHandler readHandler, BiFunction<ReadView, RangeRequest, ByteString> responder) {
    services.methodRegistry.add(
        KVGrpc.getRangeMethod(),
        (request, reply) ->
            readHandler.read(
                false,
                Runnable::run,
                RequiredPermission.NONE,
                reply,
                view -> CompositeMessage.of(responder.apply(view, request))));
  }

  @Test
  void largeResponsesWaitWithoutAThread() throws Exception {
    Budget responses = limitResponses();
    BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
    ReadHandler readHandler = services.newReadHandler(waiting::add);
    serve(readHandler, (view, request) -> ByteString.copyFrom(new byte[(int) request.getLimit()]));
    FakeServerCall unread = range(LARGE_BYTES);
    assertEquals(LARGE_BYTES, unread.messages.remove().size());
    FakeServerCall large = range(LARGE_BYTES);
    assertFalse(large.closed.isDone());
    assertEquals(0, waiting.size());
    assertEquals(1, responses.waiters());
    assertEquals(7, range(7).messages.remove().size());
    unread.listener.onComplete();
    waiting.take().run();
    assertEquals(LARGE_BYTES, large.messages.remove().size());
    assertEquals(Status.OK, large.closed.join());
    assertEquals(0, waiting.size());
    large.listener.onComplete();
    assertEquals(0, responses.usedBytes());
  }

  @Test
  void writeResponsesAreCountedAndStreamedRangesWaitForThem() throws Exception {
    Budget responses = limitResponses();
    serveKv(LARGE_BYTES);
    ByteString key = ByteString.copyFromUtf8("k");
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(key)
            .setValue(ByteString.copyFrom(new byte[LARGE_BYTES]))
            .setPrevKv(true)
            .build();
    assertEquals(Status.OK, services.call(KVGrpc.getPutMethod(), put).closed.join());
    FakeServerCall unread = services.call(KVGrpc.getPutMethod(), put);
    assertTrue(unread.messages.take().size() > LARGE_BYTES);
    assertEquals(LARGE_BYTES * 2 / 3, responses.usedBytes());

    FakeServerCall stream =
        services.call(KVGrpc.getRangeStreamMethod(), RangeRequest.newBuilder().setKey(key).build());
    while (responses.waiters() == 0) {
      Thread.onSpinWait();
    }
    assertEquals(0, stream.messages.size());
    unread.listener.onCancel();
    assertTrue(stream.messages.take().size() > LARGE_BYTES);
    assertEquals(LARGE_BYTES * 2 / 3, responses.usedBytes());
    stream.listener.onComplete();
    assertEquals(0, responses.usedBytes());
  }

  /** Limits the response capacity to one large response. */
  private Budget limitResponses() {
    Budget responses = new Budget(LARGE_BYTES, ClientAccount.Usage.RESPONSE_BYTES);
    services.responses = responses.newAccount(services.manualTimerEventLoop);
    return responses;
  }

  private void serveKv(int chunkBytes) {
    new KvService(services.newContext(), chunkBytes).register(services.methodRegistry);
  }

  /** Two such responses together could exceed the heap. */
  @Test
  void hugeRangeIsReadOnlyAfterEarlierResponsesAreSent() throws Exception {
    limitResponses();
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
    int keys = 2 + (int) (MemoryBudget.Heap.current().readBytes() / MIB);
    for (int key = 0; key < keys; key++) {
      var put =
          kv.put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("k" + key))
                  .setValue(ByteString.copyFrom(new byte[MIB]))
                  .build());
    }
    BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
    ReadHandler readHandler = services.newReadHandler(waiting::add);
    serve(readHandler, (view, request) -> KvReader.range(view, request).kvs());
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .build();
    FakeServerCall first = services.call(KVGrpc.getRangeMethod(), all);
    FakeServerCall second = services.call(KVGrpc.getRangeMethod(), all);
    assertEquals(2, waiting.size());
    assertEquals(0, first.messages.size());
    waiting.remove().run();
    assertTrue(first.messages.remove().size() > keys * MIB);
    waiting.remove().run();
    assertEquals(0, second.messages.size());
    first.listener.onComplete();
    waiting.take().run();
    assertTrue(second.messages.remove().size() > keys * MIB);
    assertEquals(Status.OK, second.closed.join());
  }

  @Test
  void unreadRangeStreamTimesOutAndClosesReadView() throws Exception {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
    for (int key = 10; key < 40; key++) { // the first chunk has 10 keys, the second 5
      var put =
          kv.put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("" + key))
                  .setValue(ByteString.copyFrom(new byte[1000]))
                  .build());
    }
    serveKv(1000);
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("1"))
            .setRangeEnd(ByteString.copyFromUtf8("4"))
            .build();
    FakeServerCall call = services.call(KVGrpc.getRangeStreamMethod(), all);
    ServiceFixture.Timer first = services.manualTimerEventLoop.timers.take();
    assertEquals(5, first.minutes());
    call.signalReady();
    ServiceFixture.Timer second = services.manualTimerEventLoop.timers.take();
    assertTrue(first.future().isCancelled());
    assertEquals(2, call.messages.size());
    second.action().run();
    Status status = call.closed.join();
    assertEquals(Status.Code.ABORTED, status.getCode());
    assertEquals(
        "etcdserver: range stream aborted: client has not read for five minutes",
        status.getDescription());
    ReadView view = services.views.take();
    while (!isClosed(view)) {
      Thread.onSpinWait();
    }
  }

  /** Requests a future revision, so that no data is read from a view that is being closed. */
  private static boolean isClosed(ReadView view) {
    try {
      return view.get(ByteString.EMPTY, Long.MAX_VALUE) == null;
    } catch (RevisionException open) {
      return false;
    } catch (IllegalStateException closed) {
      return true;
    }
  }
}
