package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.TmpfsDisk;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a member raises the NOSPACE alarm before its file system is full. */
class DiskSpaceIT {
  private static final String NO_SPACE =
      "RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  private final Random random = new Random(1);

  @BeforeAll
  static void requireTmpfs() {
    assumeTrue(TmpfsDisk.isAvailable(), "needs permission to mount a tmpfs");
  }

  @Test
  @Tag("operations")
  void alarmLastsUntilSpaceIsFreed() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).smallDisks(Set.of(0)));
    assertAlarmLastsUntilSpaceIsFreed(cluster, cluster.member(0).spec().dataDir());
  }

  @Test
  @Tag("long")
  void walDirectoryIsChecked(@TempDir Path wal) throws IOException {
    try (TmpfsDisk disk = TmpfsDisk.mount(wal);
        ProcessCluster cluster = ClusterSpec.of(1).flags("--wal-dir=" + wal).start()) {
      assertAlarmLastsUntilSpaceIsFreed(cluster, wal);
    }
  }

  @Test
  @Tag("long")
  void followerStopsWritesAndRecoversByCompaction() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).smallDisks(Set.of(0)));
    MemberClient client = cluster.client(1);
    CallResult<PutResponse> result;
    int keys = 0;
    do {
      result = put(client, "key" + keys++, 256 << 10);
    } while (result.isSuccess());
    assertEquals(NO_SPACE, result.describe());
    assertEquals(List.of(alarmOf(cluster.client(0))), alarms(client));

    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setRangeEnd(ByteString.copyFromUtf8("kez"))
            .build();
    client.compact(client.delete(all).orThrow().getHeader().getRevision()).orThrow();
    cluster.client(0).get("key").orThrow(); // waits until it has applied the compaction
    MaintenanceGrpc.newBlockingStub(cluster.client(0).channel())
        .defragment(DefragmentRequest.getDefaultInstance());
    Await.until(
        "the space to be reclaimed",
        TIMEOUT,
        () ->
            cluster.metrics(0).get("tidemark_disk_available_bytes{directory=\"data\"}") > 80 << 20);
    disarm(cluster.client(0));
    put(client, "key", 1).orThrow();
  }

  private void assertAlarmLastsUntilSpaceIsFreed(ProcessCluster cluster, Path directory)
      throws IOException {
    MemberClient client = cluster.client(0);
    put(client, "key", 1).orThrow();
    // The reserve is a quarter of the file system, which is 40 MiB.
    int fillerBytes = (int) directory.toFile().getUsableSpace() - (30 << 20);
    Path filler = Files.write(directory.resolve("filler"), new byte[fillerBytes]);
    List<AlarmMember> expected = List.of(alarmOf(client));
    Await.until("the alarm", TIMEOUT, () -> alarms(client).equals(expected));
    assertTrue(cluster.member(0).recentOutput().contains("file system is almost full"));

    // These puts would fill the reserve if they reached the Raft log.
    for (int i = 0; i < 40; i++) {
      assertEquals(NO_SPACE, put(client, "key", 1 << 20).describe());
    }
    client.compact(client.delete("key").orThrow().getHeader().getRevision()).orThrow();
    disarm(client);
    Await.until("the alarm to return", TIMEOUT, () -> alarms(client).equals(expected));

    Files.delete(filler);
    disarm(client);
    put(client, "key", 1).orThrow();
    assertEquals(List.of(), alarms(client));
  }

  @Test
  @Tag("long")
  void readReplicaWithoutSpaceStopsNoWrites() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).smallDisks(Set.of(1)));
    MemberClient voter = cluster.client(0);
    MemberProcess process = cluster.member(cluster.allocateMember());
    MemberSpec spec = process.spec();
    voter.withHeader("tidemark-read-replica", "true").memberAdd(spec.peerUrl(), true).orThrow();
    process.setSpec(
        spec.withInitialCluster(
            cluster.member(0).spec().initialCluster() + ",m1=" + spec.peerUrl(),
            List.of("--initial-cluster-state=existing", "--quota-backend-bytes=500000")));
    process.start();
    cluster.awaitServing(1);
    MemberClient replica = cluster.client(1);

    assertEquals(NO_SPACE, put(replica, "key", 1 << 20).describe());
    put(voter, "key", 1 << 20).orThrow();

    int fillerBytes = (int) spec.dataDir().toFile().getUsableSpace() - (30 << 20);
    Files.write(spec.dataDir().resolve("filler"), new byte[fillerBytes]);
    Await.until(
        "the warning",
        TIMEOUT,
        () -> process.recentOutput().contains("this read replica stops when it is full"));
    for (int i = 0; i < 80; i++) {
      put(voter, "key", 1 << 20).orThrow();
    }
    assertEquals(1, process.awaitExit(TIMEOUT));
    put(voter, "key", 1).orThrow();
    assertEquals(List.of(), alarms(voter));
  }

  private CallResult<PutResponse> put(MemberClient client, String key, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return client.put(
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(value))
            .build());
  }

  private static AlarmMember alarmOf(MemberClient member) {
    long id = member.status().orThrow().getHeader().getMemberId();
    return AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.NOSPACE).build();
  }

  private static List<AlarmMember> alarms(MemberClient client) {
    return client.alarm(AlarmRequest.getDefaultInstance()).orThrow().getAlarmsList();
  }

  private static void disarm(MemberClient member) {
    member
        .alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(alarmOf(member).getMemberID())
                .build())
        .orThrow();
  }
}
