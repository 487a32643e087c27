package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that rejected Lock and Election requests never reach the Raft log, and that waiter
 * cleanups do.
 */
@Timeout(60)
final class LockRejectionTest {
  @TempDir Path data;
  private SingleMemberCluster server;
  private LockGrpc.LockBlockingStub locks;
  private ElectionGrpc.ElectionBlockingStub elections;

  @BeforeEach
  void start() throws Exception {
    server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
    locks = LockGrpc.newBlockingStub(server.channel);
    elections = ElectionGrpc.newBlockingStub(server.channel);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private void assertRejected(EtcdError error, Executable call) {
    long index = server.member.raft().statusReporter().status().appliedIndex();
    assertError(error, call);
    assertEquals(index, server.member.raft().statusReporter().status().appliedIndex());
  }

  private static void assertError(EtcdError error, Executable call) {
    Status status = assertThrows(StatusRuntimeException.class, call).getStatus();
    assertEquals(Status.Code.UNKNOWN, status.getCode(), status::toString);
    assertEquals(error.message(), status.getDescription());
  }

  /** Grants no lease, so that nothing else is appended to the Raft log. */
  @Test
  void rejectsInvalidatedToken() {
    server.enableAuth();
    Channel old = server.asRoot("r");
    var changed =
        AuthGrpc.newBlockingStub(old)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword("s")
                    .build());
    assertRejected(EtcdError.INVALID_AUTH_TOKEN, () -> LockGrpc.newBlockingStub(old).lock(lock(1)));
  }

  private static LockRequest lock(int nameBytes) {
    return LockRequest.newBuilder().setName(name(nameBytes)).setLease(1).build();
  }

  private static CampaignRequest campaign(int nameBytes) {
    return CampaignRequest.newBuilder().setName(name(nameBytes)).setLease(1).build();
  }

  private static ByteString name(int bytes) {
    return ByteString.copyFromUtf8("x".repeat(bytes));
  }

  /** The enqueue transaction contains the name seven times. */
  @Test
  void rejectsOversizedTxn() {
    assertRejected(EtcdError.REQUEST_TOO_LARGE, () -> locks.lock(lock(700_000)));
    assertRejected(EtcdError.REQUEST_TOO_LARGE, () -> elections.campaign(campaign(700_000)));
  }

  @Test
  void rejectsEmptyKey() {
    assertRejected(EtcdError.EMPTY_KEY, () -> locks.unlock(UnlockRequest.getDefaultInstance()));
  }

  @Test
  void rejectsUnauthenticatedClients() {
    server.enableAuth();
    UnlockRequest unlock = UnlockRequest.newBuilder().setKey(name(1)).build();
    assertRejected(EtcdError.USER_EMPTY, () -> locks.unlock(unlock));
    assertRejected(EtcdError.USER_EMPTY, () -> locks.lock(lock(1)));
    assertRejected(EtcdError.USER_EMPTY, () -> locks.lock(LockRequest.getDefaultInstance()));
    assertRejected(EtcdError.USER_EMPTY, () -> elections.campaign(campaign(1)));
  }

  /** Otherwise later waiters would be blocked until the waiter's lease expires. */
  @Test
  void waiterWithInvalidatedTokenLeavesQueue() {
    server.enableAuth();
    Channel old = server.asRoot("r");
    for (long lease : new long[] {1, 2, 3}) {
      var granted =
          LeaseGrpc.newBlockingStub(old)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    }
    LockGrpc.LockBlockingStub owner = LockGrpc.newBlockingStub(old);
    ByteString held = owner.lock(lock(1)).getKey();
    var waiting = LockGrpc.newFutureStub(old).lock(lock(1).toBuilder().setLease(2).build());
    while (server.member.raft().store().revision() < 3) {
      Thread.onSpinWait();
    }
    var changed =
        AuthGrpc.newBlockingStub(old)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword("s")
                    .build());
    // The applied index cannot be checked here, because the waiter's cleanup advances it.
    assertError(EtcdError.INVALID_AUTH_TOKEN, () -> owner.lock(lock(1)));
    waiting.cancel(true); // in case the invalid token has not ended the call
    LockGrpc.LockBlockingStub next = LockGrpc.newBlockingStub(server.asRoot("s"));
    var unlocked = next.unlock(UnlockRequest.newBuilder().setKey(held).build());
    assertEquals("x/3", next.lock(lock(1).toBuilder().setLease(3).build()).getKey().toStringUtf8());
  }
}
