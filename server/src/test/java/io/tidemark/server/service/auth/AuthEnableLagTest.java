package io.tidemark.server.service.auth;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests requests that race with AuthEnable. A member that has not applied AuthEnable admits a write
 * as anonymous, and the state machine then rejects it. The client must receive "invalid auth
 * token", because only that error makes it authenticate again.
 */
@Timeout(60)
final class AuthEnableLagTest {
  @TempDir Path data;

  @AfterEach
  void disableFailpoint() {
    Failpoint.BEFORE_APPLY_ENTRY.disable();
  }

  private static void assertRejected(EtcdError error, ListenableFuture<?> call) {
    ExecutionException rejection =
        assertThrows(ExecutionException.class, () -> call.get(30, TimeUnit.SECONDS));
    assertEquals(error.message(), Status.fromThrowable(rejection).getDescription());
  }

  @Test
  void requestWithTokenRacingAuthEnableGetsInvalidAuthToken() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4")) {
      server.enableAuth();
      Channel root = server.asRoot("r");
      var disabled =
          AuthGrpc.newBlockingStub(root).authDisable(AuthDisableRequest.newBuilder().build());

      CountDownLatch applying = new CountDownLatch(1);
      Failpoint.BEFORE_APPLY_ENTRY.enableOnce(() -> {
        applying.countDown();
        sleepUninterruptibly(Duration.ofSeconds(1));
      });
      var enabling =
          AuthGrpc.newFutureStub(server.channel).authEnable(AuthEnableRequest.getDefaultInstance());
      applying.await(); // until AuthEnable is in the log but not yet applied
      ByteString key = ByteString.copyFromUtf8("k");
      PutRequest put = PutRequest.newBuilder().setKey(key).build();
      var late = KVGrpc.newFutureStub(root).put(put);
      var lateLock =
          LockGrpc.newFutureStub(root).lock(LockRequest.newBuilder().setName(key).build());
      var anonymous = KVGrpc.newFutureStub(server.channel).put(put);

      assertRejected(EtcdError.INVALID_AUTH_TOKEN, late);
      assertRejected(EtcdError.INVALID_AUTH_TOKEN, lateLock);
      assertRejected(EtcdError.USER_EMPTY, anonymous);
      var done = enabling.get(30, TimeUnit.SECONDS);
    }
  }
}
