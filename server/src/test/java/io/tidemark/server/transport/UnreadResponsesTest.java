package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.service.KvService;
import io.tidemark.server.testing.Conditions;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.statemachine.command.Command;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that clients that do not read their responses do not block other clients. */
@Timeout(60)
final class UnreadResponsesTest {
  private static final int LARGE_BYTES = 400 * 1024;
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
  void unreadWriteResponseIsReadAgainAndRetainsNoRequest() throws Exception {
    MemoryPool pool = new MemoryPool(64 * MIB, MIB);
    services.pool = pool;
    ServiceContext context = services.newContext();
    BlockingQueue<WeakReference<byte[]>> requests = new LinkedBlockingQueue<>();
    ByteString value = ByteString.copyFrom(new byte[LARGE_BYTES]);
    services.methodRegistry.add(
        KVGrpc.getPutMethod(),
        (request, responder) -> {
          // As in a parsed request, the key and the value share one array.
          byte[] array = request.getKey().concat(value).toByteArray();
          requests.add(new WeakReference<>(array));
          ByteString both = UnsafeByteOperations.unsafeWrap(array);
          PutRequest.Builder put = request.toBuilder().setKey(both.substring(0, 1));
          context
              .writeHandler()
              .propose(Command.put(put.setValue(both.substring(1)).build()), responder);
        });
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setPrevKv(true).build();
    assertEquals(Status.OK, services.call(KVGrpc.getPutMethod(), put).closed.join());
    requests.clear();
    long idleBytes = pool.usedBytes();

    services.deferProposalResults = true;
    FakeServerCall unread = services.call(KVGrpc.getPutMethod(), put);
    unread.pauseParts();
    services.deferredResults.take().run();
    WeakReference<byte[]> request = requests.take();
    Conditions.await(() -> pool.cacheEvictions() == 1);
    assertTrue(pool.usedBytes() - idleBytes < LARGE_BYTES / 10);
    Conditions.await(() -> {
      System.gc();
      return request.get() == null;
    });

    long revision = services.store.revision();
    var compacted =
        KVGrpc.newBlockingStub(server.channel)
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    unread.resumeParts();
    PutResponse response = PutResponse.parseFrom(unread.messages.take());
    assertEquals(compacted.getHeader().getRevision(), response.getHeader().getRevision());
    assertEquals(revision - 1, response.getPrevKv().getModRevision());
    assertEquals(value, response.getPrevKv().getValue());
    unread.listener.onComplete();
    Conditions.await(() -> pool.usedBytes() == idleBytes && services.store.pinnedViews() == 0);
  }

  private void serveKv(int chunkBytes) {
    new KvService(services.newContext(), chunkBytes).register(services.methodRegistry);
  }

  @Test
  void unreadRangeStreamHoldsOnlyAPinUntilItEnds() throws Exception {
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
    LocalStore store = server.member.raft().store();

    FakeServerCall call = services.call(KVGrpc.getRangeStreamMethod(), all);
    assertEquals(10, keysOf(call.messages.take()));
    call.signalReady();
    assertEquals(5, keysOf(call.messages.take()));

    Conditions.await(() -> store.pinnedViews() == 1);
    call.listener.onCancel();
    Conditions.await(() -> store.pinnedViews() == 0);
  }

  private static int keysOf(ByteString message) throws Exception {
    return RangeStreamResponse.parseFrom(message).getRangeResponse().getKvsCount();
  }
}
