package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.monitor.ClusterMemory;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthSchema;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the memory quotas of a heap of 3 MiB, in front of a real member. */
@Tag("slow")
final class MemoryQuotaTest {
  private MemoryBudget.Heap heap = new MemoryBudget.Heap(3 << 20, new ThreadCounts(2));
  private SingleMemberCluster server;
  private LocalStore store;
  private BackendQuota quota;

  @BeforeEach
  void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data);
    store = server.member.raft().store();
    quota =
        new BackendQuota(
            store,
            server.member.raft().proposals(),
            -1,
            () -> new ClusterMemory(heap, true, 0),
            () -> false,
            1);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void burstOfGrantsStopsAtTheQuotaAndAtHalfOfItWithoutARole() {
    heap = new MemoryBudget.Heap(100 * 80 * 16, heap.threads());
    assertAccepted(addUser("guest"));
    server.enableAuth();
    assertEquals(50, fill(id -> as("guest", grant(id)), EtcdError.LEASE_QUOTA_EXCEEDED));
    assertRejected(EtcdError.LEASE_QUOTA_EXCEEDED, as("certificate", grant(-1)));
    assertEquals(50, fill(id -> as("root", grant(1000 + id)), EtcdError.LEASE_QUOTA_EXCEEDED));
    server.asRoot("r");
    assertAccepted(
        as(
            "root",
            Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build()))));
    assertAccepted(as("root", grant(1)));
  }

  @Test
  void theSmallestHeapLimitsRequestsAboveTheDefaultSize() {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[1_600_000]))
            .build();
    heap = new MemoryBudget.Heap(48L * put.getSerializedSize(), heap.threads());
    assertAccepted(Command.put(put));
    heap = new MemoryBudget.Heap(heap.bytes() - 1, heap.threads());
    List.of(
            Command.put(put),
            Command.txn(
                TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .build()),
            changePassword(1_700_000))
        .forEach(command -> assertRejected(EtcdError.REQUEST_TOO_LARGE, command));
    heap = new MemoryBudget.Heap(3 << 20, heap.threads());
    assertAccepted(Command.put(put.toBuilder().setValue(put.getValue().substring(30_000)).build()));
  }

  @Test
  void usersAndRolesAreChargedUntilTheyAreDeleted() {
    EtcdError full = EtcdError.AUTH_QUOTA_EXCEEDED;
    Command grantRole =
        Command.of(m ->
            m.setUserGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("u").setRole("r").build()));
    List.of(addUser("u"), addRole("r"), grantRole).forEach(this::assertAccepted);
    assertRejected(full, changePassword(200_000));
    assertEquals(9, fill(MemoryQuotaTest::grantPermission, full));
    try (ReadView view = store.view()) {
      assertEquals(StoredState.AUTH.used(store), AuthSchema.load(view).memoryBytes());
    }

    heap = new MemoryBudget.Heap(1024, heap.threads());
    List.of(addUser("v"), addRole("s"), grantRole)
        .forEach(command -> assertRejected(full, command));
    assertAccepted(changePassword(80));
    assertAccepted(
        Command.of(m -> m.setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole("r").build())));
    assertAccepted(
        Command.of(m -> m.setUserDelete(AuthUserDeleteRequest.newBuilder().setName("u").build())));
    assertEquals(0, StoredState.AUTH.used(store));
  }

  @Test
  void longKeysUrlsAndAlarmsAreLimited() {
    String text = "x".repeat(20_000);
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(text + text)).build();
    TxnRequest txn =
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put)).build();
    TxnRequest nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build();
    List.of(Command.put(put), Command.txn(nested), addUser(text + text), addRole(text + text))
        .forEach(command -> assertRejected(EtcdError.LONG_KEY_QUOTA_EXCEEDED, command));

    EtcdError full = EtcdError.MEMBER_QUOTA_EXCEEDED;
    assertRejected(full, MemberChanges.update(1, List.of(text)));
    assertRejected(
        full, MemberChanges.addReadReplica(Member.newBuilder().setID(1).addPeerURLs(text).build()));
    assertEquals(14, fill(id -> alarm(AlarmAction.ACTIVATE, id), full));
    assertAccepted(alarm(AlarmAction.DEACTIVATE, 1));
    assertAccepted(alarm(AlarmAction.ACTIVATE, 1));
  }

  /** Sends a burst, and then single commands until one is rejected. Returns how many succeeded. */
  private long fill(IntFunction<Command> commands, EtcdError expected) {
    List<CompletableFuture<ProposalResult>> burst =
        IntStream.range(1, 200).mapToObj(commands).map(this::propose).toList();
    long accepted = burst.stream().filter(result -> result.join().failure().isEmpty()).count();
    for (int id = 200; id < 400 && propose(commands.apply(id)).join().failure().isEmpty(); id++) {
      accepted++;
    }
    assertRejected(expected, commands.apply(400));
    return accepted;
  }

  private CompletableFuture<ProposalResult> propose(Command command) {
    return quota.propose(command, Flow.INTERNAL, Runnable::run, new CallScope());
  }

  private void assertAccepted(Command command) {
    assertEquals(Optional.empty(), propose(command).join().failure());
  }

  private void assertRejected(EtcdError error, Command command) {
    assertEquals(new ProposalResult.NotStarted(error), propose(command).join());
  }

  private Command as(String user, Command command) {
    return command.withUser(new AuthInfo(user, store.authStore().state().revision()));
  }

  private static Command grant(int id) {
    return Command.of(
        m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(999).build()));
  }

  private static Command addUser(String name) {
    return Command.of(m -> m.setUserAdd(AuthUserAddRequest.newBuilder().setName(name).build()));
  }

  private static Command addRole(String name) {
    return Command.of(m -> m.setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()));
  }

  private static Command changePassword(int hashLength) {
    return Command.of(m ->
        m.setUserChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setName("u")
                .setHashedPassword("A".repeat(hashLength))
                .build()));
  }

  private static Command grantPermission(int id) {
    return Command.of(m ->
        m.setRoleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(
                    Permission.newBuilder()
                        .setKey(ByteString.copyFromUtf8(id + "k".repeat(10_000))))
                .build()));
  }

  private static Command alarm(AlarmAction action, int id) {
    return Command.of(m ->
        m.setAlarm(
            AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(id)
                .setAlarm(AlarmType.NOSPACE)
                .build()));
  }
}
