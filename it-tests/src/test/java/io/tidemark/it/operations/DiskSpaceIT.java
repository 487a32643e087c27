package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests members on file systems of 160 MiB, which their data or another program fills. */
class DiskSpaceIT {
  private static final String NO_SPACE =
      "RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded";
  private static final String STOPPED = "the disk is full: free up space or enlarge the volume";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  private final Random random = new Random(1);
  private final Map<String, ByteString> acknowledged = new HashMap<>();

  @BeforeAll
  static void requireTmpfs() {
    assumeTrue(TmpfsDisk.isAvailable(), "needs permission to mount a tmpfs");
  }

  @Test
  @Tag("operations")
  void memberOnAFullDiskResumesWithEveryAcknowledgedWrite() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).smallDisks(Set.of(0)));
    assertResumes(cluster, 0, fill(cluster, 0, cluster.member(0).spec().dataDir()));
  }

  @Test
  @Tag("long")
  void memberResumesWhenItsWalDirectoryHasSpaceAgain(@TempDir Path wal) throws IOException {
    try (TmpfsDisk disk = TmpfsDisk.mount(wal);
        ProcessCluster cluster = ClusterSpec.of(1).flags("--wal-dir=" + wal).start()) {
      assertResumes(cluster, 0, fill(cluster, 0, wal));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void othersKeepTakingWrites(boolean leaderIsFull) throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).smallDisks(Set.of(0, 1, 2)));
    int full = leaderIsFull ? cluster.awaitLeader() : cluster.otherThan(cluster.awaitLeader());
    Path filler = fill(cluster, full, cluster.member(full).spec().dataDir());
    cluster.awaitLeader(cluster.allBut(full));
    // So much that the member needs a snapshot.
    for (int i = 0; i < 200; i++) {
      put(cluster.client(cluster.otherThan(full)), "key" + i % 10, 256 << 10).orThrow();
    }
    assertResumes(cluster, full, filler);
  }

  @Test
  @Tag("long")
  void electionOnAFullDiskKeepsTheTermAndVote() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).smallDisks(Set.of(0, 1, 2)));
    int leader = cluster.awaitLeader();
    int full = cluster.otherThan(leader);
    put(cluster.client(full), "key", 1).orThrow();
    Path filler = leave(cluster.member(full).spec().dataDir(), 0);
    cluster.kill(leader);
    cluster.restart(leader);
    awaitStop(cluster.member(full));
    assertResumes(cluster, full, filler);
  }

  @Test
  @Tag("long")
  void memberWithoutRoomForASnapshotExits() throws IOException {
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(3).smallDisks(Set.of(0)).flags("--snapshot-count=10"));
    cluster.kill(0);
    cluster.awaitLeader(cluster.allBut(0));
    for (int i = 0; i < 50; i++) {
      put(cluster.client(1), "key" + i, 1 << 20).orThrow();
    }
    Path filler = leave(cluster.member(0).spec().dataDir(), 30 << 20);
    cluster.member(0).start();
    awaitStop(cluster.member(0));
    assertResumes(cluster, 0, filler);
  }

  @Test
  @Tag("long")
  void memberThatIsStartedOnAFullDiskExits() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).smallDisks(Set.of(0)));
    MemberProcess member = cluster.member(0);
    put(cluster.client(0), "key", 1).orThrow();
    cluster.kill(0);
    Path filler = leave(member.spec().dataDir(), 0);
    member.start();
    awaitStop(member);
    assertResumes(cluster, 0, filler);
  }

  /** The keys are overwritten six times. */
  @ParameterizedTest
  @CsvSource({
    "400, 40000, 320",
    "4000, 10000, 320",
    "100000, 800, 320",
    "4000, 37500, 1024",
    "30000, 5000, 1024"
  })
  @Tag("long")
  void logSnapshotsAndObsoleteValuesFitBesideTheData(int valueBytes, int keys, int mebibytes)
      throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).smallDisks(Set.of(0)));
    TmpfsDisk.resize(cluster.member(0).spec().dataDir(), mebibytes);
    cluster.kill(0);
    cluster.restart(0); // a member reads the size of its volume when it starts
    MemberClient client = cluster.client(0);
    int keysPerTxn = Math.min(100, 500_000 / valueBytes);
    for (int txn = 1; txn <= 7 * keys / keysPerTxn; txn++) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = 0; i < keysPerTxn; i++) {
        PutRequest put = request("key" + (txn * keysPerTxn + i) * 7 % keys, valueBytes);
        puts.addSuccessBuilder().setRequestPut(put);
        acknowledged.put(put.getKey().toStringUtf8(), put.getValue());
      }
      long revision = client.txn(puts.build()).orThrow().getHeader().getRevision();
      if (txn % 10 == 0) {
        client.compact(revision).orThrow();
      }
    }
    assertHasEveryAcknowledgedWrite(client);
  }

  /** Nothing is written after the compaction, so all snapshots are of the same entry. */
  @ParameterizedTest
  @ValueSource(ints = {400, 3_500, 100_000})
  @Tag("long")
  void defragmentationReturnsTheSpaceOfAnIdleMember(int valueBytes) {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    MemberClient client = cluster.client(0);
    int keysPerTxn = Math.min(100, 500_000 / valueBytes);
    for (int txn = 0; txn < 70_000_000 / valueBytes / keysPerTxn; txn++) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = 0; i < keysPerTxn; i++) {
        puts.addSuccessBuilder().setRequestPut(request("key" + txn + "/" + i, valueBytes));
      }
      client.txn(puts.build()).orThrow();
    }
    ByteString zero = ByteString.copyFrom(new byte[1]);
    client.delete(DeleteRangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build()).orThrow();
    client.compact(client.put("last", "").orThrow().getHeader().getRevision()).orThrow();

    var unused =
        MaintenanceGrpc.newBlockingStub(client.channel())
            .defragment(DefragmentRequest.getDefaultInstance());

    Await.until(
        "the snapshot to hold no deleted files",
        TIMEOUT,
        () ->
            cluster.metrics(0).get("tidemark_disk_used_bytes{component=\"snapshots\"}") < 1 << 20);
  }

  @Test
  @Tag("long")
  void readReplicaOverItsQuotaStopsNoWrites() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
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
    assertEquals(NO_SPACE, put(cluster.client(1), "key", 1 << 20).describe());
    put(voter, "key", 1 << 20).orThrow();
    assertEquals(List.of(), alarms(voter));
  }

  /** Leaves little space, and writes until the member has stopped. Returns the file to delete. */
  private Path fill(ProcessCluster cluster, int member, Path directory) throws IOException {
    Path filler = leave(directory, 2 << 20);
    for (int i = 0; put(cluster.client(member), "key" + i, 100_000).isSuccess(); i++) {
      assertTrue(i < 100, "the disk is not full");
    }
    awaitStop(cluster.member(member));
    return filler;
  }

  private static void awaitStop(MemberProcess member) {
    assertEquals(1, member.awaitExit(TIMEOUT));
    member.output().awaitLine("the cause", line -> line.contains(STOPPED), TIMEOUT);
  }

  private static Path leave(Path directory, int freeBytes) throws IOException {
    int fillerBytes = (int) directory.toFile().getUsableSpace() - freeBytes;
    return Files.write(directory.resolve("filler"), new byte[fillerBytes]);
  }

  private void assertResumes(ProcessCluster cluster, int member, Path filler) throws IOException {
    Files.delete(filler);
    cluster.restart(member);
    MemberClient client = cluster.client(member);
    put(client, "after", 1).orThrow();
    assertEquals(List.of(), alarms(client));
    assertHasEveryAcknowledgedWrite(client);
  }

  private void assertHasEveryAcknowledgedWrite(MemberClient client) {
    acknowledged.forEach((key, value) ->
        assertTrue(value.equals(client.get(key).orThrow().getKvs(0).getValue()), key));
  }

  private PutRequest request(String key, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  private CallResult<PutResponse> put(MemberClient client, String key, int bytes) {
    PutRequest request = request(key, bytes);
    CallResult<PutResponse> result = client.put(request);
    if (result.isSuccess()) {
      acknowledged.put(key, request.getValue());
    }
    return result;
  }

  private static List<AlarmMember> alarms(MemberClient client) {
    return client.alarm(AlarmRequest.getDefaultInstance()).orThrow().getAlarmsList();
  }
}
