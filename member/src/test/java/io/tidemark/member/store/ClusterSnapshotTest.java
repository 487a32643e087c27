package io.tidemark.member.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.authpb.UserAddOptions;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.member.RaftMember;
import io.tidemark.member.membership.ClusterMembershipTest;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.member.testing.BackgroundWriter;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests checkpoints, log purging, snapshot transfers and restarts on real members. */
@Tag("slow")
public class ClusterSnapshotTest {
  public static final RaftLimits SMALL_LIMITS =
      new RaftLimits(16 << 10, 4 << 10, 1, 64 << 10, 64 << 10, 0, 0, 1 << 20, 8 << 20);

  /** Allows for the entries appended during a checkpoint, plus one segment. */
  private static final long SLACK = 1 << 20;

  /**
   * The number of 1 KiB puts after a checkpoint at which the writer is throttled; more than it
   * takes to trigger the next one. The log holds at most four times as many before it is purged.
   */
  private static final int MAX_PUTS_AHEAD = 280;

  private static final long STEADY_PUTS = 5_000;

  @TempDir Path directory;

  /** The request IDs of the transfers that {@link #startFarBehind} has observed. */
  private final Set<String> transfers = ConcurrentHashMap.newKeySet();

  private static final Command ADD_USER =
      Command.of(m ->
          m.setUserAdd(
              AuthUserAddRequest.newBuilder()
                  .setName("ann")
                  .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                  .build()));

  @Test
  void laggingFollowerReceivesSnapshot() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      cluster.putSync(leader, "early", "e");
      cluster.stop(follower);
      var added = cluster.member(leader).proposals().propose(ADD_USER).get(20, TimeUnit.SECONDS);
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      long last = 0;
      for (int n = 0; n < 120; n++) {
        last =
            TestCluster.revision(
                cluster.put(leader, "k" + n % 10, value).get(20, TimeUnit.SECONDS));
      }
      long revision = last;
      cluster.start(follower);
      cluster.awaitRevision(follower, revision);
      assertEquals("store-2", liveStore(cluster, follower), "the store was replaced");
      assertEquals("e", cluster.read(follower, "early"));
      AuthState users = cluster.member(follower).store().authStore().state();
      assertEquals(List.of("ann"), users.userNames(), "users are restored from the snapshot");
      assertEquals(2, users.revision());
      assertEquals(revision + 1, cluster.putSync(follower, "after", "a"));
      cluster.awaitRevision(leader, revision + 1);
      assertEquals(cluster.kvHash(leader), cluster.kvHash(follower));

      cluster.stop(follower);
      cluster.start(follower);
      cluster.awaitRevision(follower, revision + 1);
      assertEquals("a", cluster.read(follower, "after"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * Ratis starts the replacement of a failed appender at index 0, which would send a full snapshot
   * to a follower that lacks only a few entries.
   */
  @Test
  void appenderFailureDoesNotTriggerSnapshot() throws Exception {
    AtomicBoolean failed = new AtomicBoolean();
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      for (int n = 0; n < 60; n++) {
        TestCluster.revision(cluster.put(leader, "k" + n, value).get(20, TimeUnit.SECONDS));
      }
      cluster.awaitRevision(follower, 61);
      cluster.isolate(follower);
      long checkpoints = cluster.counter(leader, "tidemark_snapshot_checkpoints_total");
      while (cluster.counter(leader, "tidemark_snapshot_checkpoints_total") == checkpoints) {
        TestCluster.revision(cluster.put(leader, "k", value).get(20, TimeUnit.SECONDS));
      }
      String id = Long.toHexString(cluster.initialMembers().get(follower).id());
      Failpoint.BEFORE_SEND_APPEND.enable(
          AppendEntriesRequestProto.class,
          request -> {
            if (request.getServerRequest().getReplyId().toStringUtf8().equals(id)
                && failed.compareAndSet(false, true)) {
              throw new IllegalStateException("injected appender failure");
            }
            return false;
          });
      TestCluster.await("the injected failure", failed::get);
      cluster.heal();
      long after = cluster.putSync(leader, "after", "a");
      cluster.awaitRevision(follower, after);
      assertEquals(0, cluster.counter(follower, "tidemark_snapshot_installs_total"));
      assertEquals(cluster.kvHash(leader), cluster.kvHash(follower));

      cluster.abort((leader + 2) % 3);
      assertEquals(after + 1, cluster.putSync(leader, "quorum", "v"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    } finally {
      Failpoint.BEFORE_SEND_APPEND.disable();
    }
  }

  /**
   * Ratis opens snapshot files one at a time, while each new checkpoint deletes older snapshots and
   * log segments.
   */
  @Test
  void pinsSnapshotUntilSlowFollowerInstallsIt() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch resume = new CountDownLatch(1);
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower =
          startFarBehind(
              cluster,
              leader,
              chunk -> {
                if (chunk.getRequestIndex() == 1) {
                  begun.countDown();
                  awaitLatch(resume);
                }
              });
      assertTrue(begun.await(20, TimeUnit.SECONDS));
      writeCheckpoints(cluster, leader, 2);
      TestCluster.await(
          "the newest snapshot and the pinned one", () -> snapshotCount(cluster, leader) == 2);
      long written = cluster.member(leader).store().revision();
      CompletableFuture<Boolean> stale =
          cluster
              .member(follower)
              .reads()
              .readBarrier()
              .thenApply(result ->
                  result instanceof ReadBarrierResult.Passed
                      && cluster.member(follower).store().revision() < written);
      resume.countDown();
      assertFalse(
          stale.get(60, TimeUnit.SECONDS), "a stale read passed during the snapshot install");
      long last = cluster.putSync(leader, "last", "l");
      cluster.awaitRevision(follower, last);
      assertEquals(1, transfers.size());
      assertEquals(cluster.kvHash(leader), cluster.kvHash(follower));

      writeCheckpoints(cluster, leader, 2);
      TestCluster.await("one snapshot", () -> snapshotCount(cluster, leader) == 1);
      assertEquals(1, transfers.size());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    } finally {
      resume.countDown();
    }
  }

  /** Corrupts the first chunk of the first transfer and the last chunk of the second. */
  @Test
  void corruptSnapshotIsSentAgain() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower =
          startFarBehind(
              cluster,
              leader,
              chunk -> {
                if (transfers.size() == 1
                    ? chunk.getRequestIndex() == 0
                    : transfers.size() == 2 && chunk.getDone()) {
                  flipABit(chunk.getFileChunks(0));
                }
              });
      long last = cluster.putSync(leader, "last", "l");
      cluster.awaitRevision(follower, last);
      assertTrue(transfers.size() >= 3, "expected two corrupt transfers and a retry");
      assertEquals("store-2", liveStore(cluster, follower), "only the intact snapshot was opened");
      assertEquals(cluster.kvHash(leader), cluster.kvHash(follower));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  @Tag("long")
  void backsOffAndRetriesAfterRepeatedCorruptTransfers() throws Exception {
    Map<Integer, Long> startTimes = new ConcurrentHashMap<>();
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower =
          startFarBehind(
              cluster,
              leader,
              chunk -> {
                startTimes.putIfAbsent(transfers.size(), System.nanoTime());
                if (transfers.size() <= 5 && chunk.getDone()) {
                  flipABit(chunk.getFileChunks(0));
                }
              });
      for (int n = 1; n <= 5; n++) {
        int transfer = n;
        TestCluster.await("transfer " + n, () -> startTimes.containsKey(transfer));
      }
      assertTrue(cluster.member(follower).awaitReady(Duration.ofSeconds(90)));
      assertEquals(6, transfers.size());
      assertTrue(
          Duration.ofNanos(startTimes.getOrDefault(6, 0L) - startTimes.getOrDefault(5, 0L))
                  .toSeconds()
              >= 30);
      assertEquals(leader, cluster.awaitLeader(-1));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * Restarts a follower so far behind that it needs a snapshot, and passes each incoming chunk to
   * {@code onChunk}.
   */
  private int startFarBehind(TestCluster cluster, int leader, Consumer<SnapshotChunkProto> onChunk)
      throws Exception {
    int follower = (leader + 1) % 3;
    cluster.stop(follower);
    writeCheckpoints(cluster, leader, 2);
    CodeInjectionForTesting.put(
        "RaftServerImpl.installSnapshot",
        (local, remote, request) -> {
          SnapshotChunkProto chunk = ((InstallSnapshotRequestProto) request[0]).getSnapshotChunk();
          transfers.add(chunk.getRequestId());
          onChunk.accept(chunk);
          return false;
        });
    cluster.start(follower);
    return follower;
  }

  /**
   * Flips a bit in place. The parsed message owns its byte array, which {@code unsafeWriteTo}
   * exposes without a copy.
   */
  private static void flipABit(FileChunkProto chunk) {
    try {
      UnsafeByteOperations.unsafeWriteTo(chunk.getData(), new BitFlip());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class BitFlip extends ByteOutput {
    @Override
    public void writeLazy(byte[] bytes, int offset, int length) {
      bytes[offset + length / 2] ^= 1;
    }

    @Override
    public void writeLazy(ByteBuffer bytes) {
      throw new AssertionError("expected a byte array");
    }

    @Override
    public void write(byte value) {
      throw new AssertionError("expected the backing array, not a copy");
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      throw new AssertionError("expected the backing array, not a copy");
    }

    @Override
    public void write(ByteBuffer bytes) {
      throw new AssertionError("expected the backing array, not a copy");
    }
  }

  private static void awaitLatch(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  public static void writeCheckpoints(TestCluster cluster, int member, int more) throws Exception {
    ByteString value = ByteString.copyFrom(new byte[(int) SMALL_LIMITS.snapshotBytes()]);
    long enough = cluster.counter(member, "tidemark_snapshot_checkpoints_total") + more;
    while (cluster.counter(member, "tidemark_snapshot_checkpoints_total") < enough) {
      TestCluster.revision(cluster.put(member, "k", value).get(20, TimeUnit.SECONDS));
    }
  }

  /**
   * Otherwise the new member would replay the whole log, and might never catch up with a busy
   * leader.
   */
  @Test
  void newMemberGetsFreshSnapshotInsteadOfLongLog() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long last = 0;
      while (cluster.member(0).statusReporter().status().appliedIndex() < 2_100) {
        last = cluster.putSync(0, "k" + last % 10, "v");
      }
      assertEquals(
          0,
          cluster.counter(0, "tidemark_snapshot_checkpoints_total"),
          "too few bytes to trigger a snapshot");
      PeerInfo newMember = cluster.allocateMember(0xB0);
      ClusterMembershipTest.applyChange(
          cluster.member(0), ClusterMembershipTest.add(newMember, false));
      TestCluster.await(
          "a checkpoint", () -> cluster.counter(0, "tidemark_snapshot_checkpoints_total") == 1);
      RaftMember joined = cluster.join(newMember, cluster.initialMembers());
      assertTrue(joined.awaitReady(Duration.ofSeconds(30)));
      assertEquals("store-2", liveStore(cluster, 1), "the store was restored from a snapshot");
      assertEquals("v", cluster.read(1, "k1"));
      assertEquals(last + 1, cluster.putSync(1, "after", "a"));
      cluster.awaitRevision(0, last + 1);
      assertEquals(cluster.kvHash(0), cluster.kvHash(1));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void fullClusterRestartPreservesState() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, SMALL_LIMITS).startAll()) {
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      for (int n = 0; n < 40; n++) {
        TestCluster.revision(cluster.put(0, "k" + n, value).get(20, TimeUnit.SECONDS));
      }
      long applied = cluster.member(0).statusReporter().status().appliedIndex();
      for (int i = 0; i < 3; i++) {
        cluster.stop(i);
      }
      cluster.startAll();
      assertEquals(42, cluster.putSync(1, "again", "x"));
      assertTrue(cluster.member(0).statusReporter().status().appliedIndex() >= applied);
      assertEquals("x", cluster.read(2, "again"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** Neither a member that is permanently down nor continuous writes may prevent log purging. */
  @Test
  void theLogStaysBounded() throws Exception {
    RaftLimits limits =
        new RaftLimits(64 << 10, 4 << 10, 1, 256 << 10, 256 << 10, 0, 0, 64 << 10, 8 << 20);
    try (TestCluster cluster = new TestCluster(directory, 3, limits).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int stopped = (leader + 1) % 3;
      int follower = (leader + 2) % 3;
      cluster.stop(stopped);
      long bound = 2 * limits.snapshotBytes() + SLACK;
      long largest = 0;
      List<Integer> alive = List.of(leader, follower);
      try (BackgroundWriter writes =
          BackgroundWriter.start(cluster, alive, 64, 1 << 10, MAX_PUTS_AHEAD)) {
        while (writes.applied() < STEADY_PUTS) {
          for (int member : alive) {
            largest = Math.max(largest, cluster.gauge(member, "tidemark_raft_log_bytes"));
            assertTrue(
                snapshotCount(cluster, member) <= 2,
                "at most one snapshot, plus one being published or pruned");
          }
          LockSupport.parkNanos(20_000_000);
        }
        writes.stop();
      }
      long most = largest;
      long least = STEADY_PUTS * 1024 / limits.snapshotBytes() / 4;
      for (int member : alive) {

        assertTrue(cluster.counter(member, "tidemark_snapshot_checkpoints_total") >= least);
        TestCluster.await("one snapshot", () -> snapshotCount(cluster, member) == 1);
      }
      assertTrue(most <= bound, () -> most + " bytes of log exceed the limit of " + bound);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** A clean stop flushes the store, so nothing is replayed; restarts alone also purge the log. */
  @Test
  void restartsReplayNothingAndKeepTheLogBounded() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1, SMALL_LIMITS).startAll()) {
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      for (int round = 0; round < 9; round++) {
        for (int n = 0; n < 8; n++) {
          TestCluster.revision(cluster.put(0, "k" + n, value).get(20, TimeUnit.SECONDS));
        }
        long applied = cluster.member(0).statusReporter().status().appliedIndex();
        cluster.stop(0);
        cluster.startAll();
        assertEquals(applied, cluster.gauge(0, "tidemark_snapshot_index"));
        assertEquals(0, cluster.gauge(0, "tidemark_raft_replayed_entries"));
        TestCluster.await(
            "the log to shrink to two snapshot intervals",
            () -> cluster.gauge(0, "tidemark_raft_log_bytes") <= 2 * SMALL_LIMITS.snapshotBytes());
      }
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  private static int snapshotCount(TestCluster cluster, int member) {
    try (Stream<Path> tree = Files.walk(cluster.directoryOf(member).resolve("member/raft"), 3)) {
      return (int) tree.filter(p -> p.getFileName().toString().startsWith("checkpoint-")).count();
    } catch (IOException | UncheckedIOException pruned) {
      return 0;
    }
  }

  private String liveStore(TestCluster cluster, int i) throws IOException {
    try (Stream<Path> found = Files.walk(cluster.directoryOf(i).resolve("member/kv"), 1)) {
      Path current =
          found.filter(p -> p.getFileName().toString().equals("CURRENT")).findFirst().orElseThrow();
      return Files.readString(current).trim();
    }
  }
}
