package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.service.KvService;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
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

  @Test
  void writeResponsesAreChargedAndDelayFurtherWrites() throws Exception {
    MemoryPool pool = new MemoryPool(MIB, 2 * LARGE_BYTES);
    services.pool = pool;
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
    int size = unread.messages.take().size();
    assertTrue(size > LARGE_BYTES);
    assertEquals(size, pool.usedBufferBytes());
    ClientAccount client = CallAttributes.connectionAccount(unread.getAttributes());
    assertEquals(1, client.get(ClientAccount.Usage.WAITING_RESPONSES));

    unread.listener.onComplete();
    assertEquals(0, pool.usedBufferBytes());
    assertEquals(0, client.get(ClientAccount.Usage.WAITING_RESPONSES));
  }

  private void serveKv(int chunkBytes) {
    new KvService(services.newContext(), chunkBytes).register(services.methodRegistry);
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
