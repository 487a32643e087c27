package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests calls that share a lease, and therefore a key. A call that is cancelled before its proposal
 * completes must delete the key if it created it, but not if another call uses it.
 */
@Timeout(60)
final class SharedLeaseLockTest {
  private static SingleMemberCluster server;
  private static ServiceFixture services;
  private static KVGrpc.KVBlockingStub kv;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data);
    services = new ServiceFixture(server.member);
    services.registerLockAndElectionServices();
    services.deferProposalResults = true;
    kv = KVGrpc.newBlockingStub(server.channel);
    for (long lease = 1; lease <= 2; lease++) {
      var granted =
          LeaseGrpc.newBlockingStub(server.channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    }
  }

  @AfterAll
  static void stop() {
    services.close();
    server.close();
  }

  private static LockRequest lock(String name, long lease) {
    return LockRequest.newBuilder().setName(utf8(name)).setLease(lease).build();
  }

  private static CampaignRequest campaign(String name, long lease) {
    return CampaignRequest.newBuilder().setName(utf8(name)).setLease(lease).build();
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Cancels the call, and only then delivers the result of its proposal. */
  private static void cancelBeforeProposalCompletes(FakeServerCall call)
      throws InterruptedException {
    Runnable result = services.deferredResults.take(); // a queued proposal would be dropped
    call.listener.onCancel();
    result.run();
  }

  /**
   * Returns the queue's keys and create revisions after all earlier proposals have been applied.
   */
  private static List<String> queue(String name) {
    var put = kv.put(PutRequest.newBuilder().setKey(utf8("last")).build());
    RangeRequest range =
        RangeRequest.newBuilder().setKey(utf8(name + "/")).setRangeEnd(utf8(name + "0")).build();
    return kv.range(range).getKvsList().stream()
        .map(pair -> pair.getKey().toStringUtf8() + " " + pair.getCreateRevision())
        .toList();
  }

  @Test
  void ownerKeepsLock() throws Exception {
    var owner = LockGrpc.newBlockingStub(server.channel).lock(lock("owned", 1));
    List<String> before = queue("owned");
    cancelBeforeProposalCompletes(services.call(LockGrpc.getLockMethod(), lock("owned", 1)));
    assertEquals(before, queue("owned"));
  }

  @Test
  void leaderKeepsLeadership() throws Exception {
    var leader = ElectionGrpc.newBlockingStub(server.channel).campaign(campaign("led", 1));
    List<String> before = queue("led");
    cancelBeforeProposalCompletes(
        services.call(ElectionGrpc.getCampaignMethod(), campaign("led", 1)));
    assertEquals(before, queue("led"));
  }

  @Test
  void waiterKeepsQueuePosition() throws Exception {
    var owner = LockGrpc.newBlockingStub(server.channel).lock(lock("wanted", 1));
    services.call(LockGrpc.getLockMethod(), lock("wanted", 2));
    services.deferredResults.take().run();
    List<String> before = queue("wanted");
    assertEquals(2, before.size());
    cancelBeforeProposalCompletes(
        services.call(ElectionGrpc.getCampaignMethod(), campaign("wanted", 2)));
    assertEquals(before, queue("wanted"));
  }

  /** Simulates a client that retried on another member while the first call's member was paused. */
  @Test
  void lateCancelKeepsKeyOfLaterCall() throws Exception {
    LockGrpc.LockBlockingStub owner = LockGrpc.newBlockingStub(server.channel);
    ByteString held = owner.lock(lock("late", 1)).getKey();
    FakeServerCall first = services.call(LockGrpc.getLockMethod(), lock("late", 2));
    services.deferredResults.take().run();
    long joined = server.member.raft().store().revision();
    var later = LockGrpc.newFutureStub(server.channel).lock(lock("late", 2));
    while (server.member.raft().store().revision() == joined) {
      Thread.onSpinWait();
    }
    List<String> before = queue("late");
    first.listener.onCancel();
    services.deferredResults.take().run();
    assertEquals(before, queue("late"));
    var released = owner.unlock(UnlockRequest.newBuilder().setKey(held).build());
    assertEquals("late/2", later.get(10, TimeUnit.SECONDS).getKey().toStringUtf8());
  }

  /** Otherwise the key would block all later calls for as long as its lease is renewed. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void canceledCallDeletesTheKeyThatItCreated(boolean election, boolean hasOwner) throws Exception {
    String name = "created-" + election + "-" + hasOwner;
    if (hasOwner) {
      var owner = LockGrpc.newBlockingStub(server.channel).lock(lock(name, 1));
    }
    List<String> before = queue(name);
    cancelBeforeProposalCompletes(enqueue(election, name, 2));
    assertEquals(before, queue(name));
    services.deferredResults.take().run(); // the result of the deletion
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void canceledCallKeepsTheKeyThatItCreatedForALaterOwner(boolean election) throws Exception {
    String name = "adopted-" + election;
    FakeServerCall first = enqueue(election, name, 1);
    Runnable firstResult = services.deferredResults.take();
    var owner = LockGrpc.newBlockingStub(server.channel).lock(lock(name, 1));
    List<String> before = queue(name);
    first.listener.onCancel();
    firstResult.run();
    services.deferredResults.take().run(); // the result of the attempted deletion
    assertEquals(before, queue(name));
  }

  private static FakeServerCall enqueue(boolean election, String name, long lease) {
    return election
        ? services.call(ElectionGrpc.getCampaignMethod(), campaign(name, lease))
        : services.call(LockGrpc.getLockMethod(), lock(name, lease));
  }

  /** The lease was granted for this call, so no other call can share the key. */
  @Test
  void canceledCallWithImplicitLeaseLeavesNoKey() throws Exception {
    FakeServerCall call = services.call(LockGrpc.getLockMethod(), lock("left", 0));
    services.deferredResults.take().run();
    cancelBeforeProposalCompletes(call);
    services.deferredResults.take().run();
    assertEquals(List.of(), queue("left"));
  }
}
