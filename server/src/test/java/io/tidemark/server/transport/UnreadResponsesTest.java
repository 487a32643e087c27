package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.service.KvService;
import io.tidemark.server.testing.Conditions;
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
    MemoryPool pool = new MemoryPool(2 * LARGE_BYTES, MIB);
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
    ClientAccount client = CallAttributes.connectionAccount(unread.getAttributes());
    assertEquals(1, client.get(ClientAccount.Usage.WAITING_RESPONSES));

    unread.listener.onComplete();
    Conditions.await(() -> pool.usedBytes() == 0);
    assertEquals(0, client.get(ClientAccount.Usage.WAITING_RESPONSES));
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

  private static int keysOf(CompositeMessage message) throws Exception {
    return RangeStreamResponse.parseFrom(message.toByteString()).getRangeResponse().getKvsCount();
  }
}
