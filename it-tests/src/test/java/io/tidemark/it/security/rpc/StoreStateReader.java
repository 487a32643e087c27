package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.HashRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import java.util.List;

/** Reads a member's state as root, so that a test can detect unauthorized changes. */
final class StoreStateReader {
  private static final ByteString OPEN_END = bytes("\0");

  private final Channel channel;

  private StoreStateReader(Channel channel) {
    this.channel = channel;
  }

  /**
   * The state of a member at one point in time.
   *
   * @param hash the hash of all keys and their history
   */
  record StoreState(long revision, int hash, List<Long> leases, ProtectedState protectedState) {}

  /**
   * The state that the user {@code permitted} must not be able to change.
   *
   * @param keys the key-value pairs outside that user's writable range, with their revisions
   */
  record ProtectedState(String keys, String auth, String members, String alarms) {}

  /**
   * Writes keys on both sides of the range that the user {@code permitted} may write, and enables
   * authentication.
   */
  static StoreStateReader setUp(Channel channel) {
    var lease =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(8).setTTL(100_000).build());
    for (String key : List.of("a", "jzz", "m", "y", "z")) {
      put(channel, key, 8);
    }
    var enabled =
        AuthGrpc.newBlockingStub(channel).authEnable(AuthEnableRequest.getDefaultInstance());
    return new StoreStateReader(channel);
  }

  private static void put(Channel channel, String key, long lease) {
    var put =
        KVGrpc.newBlockingStub(channel)
            .put(
                PutRequest.newBuilder()
                    .setKey(bytes(key))
                    .setValue(bytes("kept"))
                    .setLease(lease)
                    .build());
  }

  String login(String user) {
    return TestUsers.login(channel, user);
  }

  private Channel channelAs(String user) {
    return TestUsers.withToken(channel, login(user));
  }

  StoreState read() {
    Channel root = channelAs("root");
    var hash = MaintenanceGrpc.newBlockingStub(root).hash(HashRequest.getDefaultInstance());
    List<Long> leases =
        LeaseGrpc.newBlockingStub(root)
            .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList()
            .stream()
            .map(LeaseStatus::getID)
            .sorted()
            .toList();
    return new StoreState(
        hash.getHeader().getRevision(), hash.getHash(), leases, readProtectedState(root));
  }

  private static ProtectedState readProtectedState(Channel root) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
    AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
    return new ProtectedState(
        range(root, bytes("\0"), bytes("k")) + range(root, bytes("m"), OPEN_END),
        status.getEnabled()
            + " "
            + status.getAuthRevision()
            + auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()
            + auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList(),
        ClusterGrpc.newBlockingStub(root)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembersList()
            .toString(),
        MaintenanceGrpc.newBlockingStub(root)
            .alarm(AlarmRequest.getDefaultInstance())
            .getAlarmsList()
            .toString());
  }

  private static String range(Channel channel, ByteString key, ByteString end) {
    return KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build())
        .getKvsList()
        .toString();
  }

  /** Asserts that the member still serves a write and a read. */
  void assertServes() {
    Channel root = channelAs("root");
    put(root, "served", 0);
    assertEquals(
        "kept",
        KVGrpc.newBlockingStub(root)
            .range(RangeRequest.newBuilder().setKey(bytes("served")).build())
            .getKvs(0)
            .getValue()
            .toStringUtf8());
  }
}
