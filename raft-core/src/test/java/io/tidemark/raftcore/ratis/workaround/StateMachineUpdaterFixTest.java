package io.tidemark.raftcore.ratis.workaround;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.workaround.RatisInternals.field;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Installs a snapshot while a monitor holds the apply thread at each step of its loop. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
final class StateMachineUpdaterFixTest {
  private static final String SEGMENT = "server.raftlog.segmented.LogSegment";

  @TempDir Path directory;
  private ToyCluster cluster;
  private FakeRaftPeer leader;
  private RaftServer.Division division;

  @BeforeEach
  void start() {
    cluster = new ToyCluster(directory, 3, Duration.ofSeconds(50));
    cluster.start(0);
    division = RatisInternals.division(cluster.node(0));
    leader = new FakeRaftPeer(cluster, 1, 1, 0);
    assertEquals(1, leader.appendProposals("a", "b").getMatchIndex());
  }

  @AfterEach
  void stop() {
    leader.close();
    cluster.close();
  }

  @Test
  void whileItReadsASegment() {
    Object segment = evictOpenSegment();
    synchronized (segment) {
      commitUntilBlockedOn(segment);
      File open = fileOf(segment);
      assertTrue(installSnapshot(10));
      await("the purge", () -> !open.exists() && !fileOf(segment).exists());
    }

    assertContinuesAfter(10);
  }

  @Test
  void whileItAppliesAnEntry() {
    synchronized (cluster.stateMachine(0)) {
      commitUntilBlockedOn(cluster.stateMachine(0));
      assertTrue(installSnapshot(10));
    }

    assertContinuesAfter(10);
  }

  @Test
  void whileItRestoresTheStore() {
    assertSecondSnapshotIsRetried(cluster.stateMachine(0));
  }

  @Test
  void whileItReportsTheRestoredIndex() {
    assertSecondSnapshotIsRetried(
        field(field(field(division, "state"), "readRequests"), "readIndexQueue"));
  }

  @Test
  void missingSegmentIsStillFatalWithoutASnapshot() {
    assertTrue(fileOf(evictOpenSegment()).delete());

    assertTrue(division.getRaftLog().updateCommitIndex(1, 1, false));

    await("the error", () -> !cluster.fatalErrors.isEmpty());
    assertEquals(List.of(cluster.peerId(0) + ": Ratis closed the group"), fatalErrors());
  }

  @Test
  void failureDuringACloseEndsTheThread() throws Exception {
    Object updater = ((Supplier<?>) field(field(division, "state"), "stateMachineUpdater")).get();
    Object segment = evictOpenSegment();
    CompletableFuture<Boolean> closed;
    synchronized (segment) {
      commitUntilBlockedOn(segment);
      closed = CompletableFuture.supplyAsync(cluster.node(0)::close);
      await("the close", () -> ((AtomicReference<?>) field(updater, "stopIndex")).get() != null);
      assertTrue(fileOf(segment).delete());
    }

    assertTrue(closed.get(), "the log was not closed");
    assertFalse(((Thread) field(updater, "updater")).isAlive());
  }

  private void assertSecondSnapshotIsRetried(Object monitor) {
    synchronized (monitor) {
      assertTrue(installSnapshot(10));
      awaitBlockedOn(monitor);
      assertFalse(installSnapshot(20));
    }

    assertContinuesAfter(10);
    assertTrue(installSnapshot(30));
    assertContinuesAfter(30);
  }

  private void assertContinuesAfter(long index) {
    awaitApplied(index);
    assertEquals(List.of("snapshot " + index), cluster.stateMachine(0).lines());
    assertEquals(index + 1, leader.resend(index + 1).getMatchIndex());
    leader.commit(index + 1);
    awaitApplied(index + 1);
  }

  private void awaitApplied(long index) {
    await(
        "entry " + index,
        () -> cluster.stateMachine(0).applied().index() == index || !fatalErrors().isEmpty());
    assertEquals(List.of(), fatalErrors());
  }

  private List<String> fatalErrors() {
    return List.copyOf(cluster.fatalErrors);
  }

  private boolean installSnapshot(long index) {
    String content = "1\n%d\nmembers::\nsnapshot %d\n".formatted(index, index);
    return leader.installSnapshot(index, "sm/checkpoint-1_" + index + "/lines", content);
  }

  private void commitUntilBlockedOn(Object monitor) {
    leader.commit(1);
    awaitBlockedOn(monitor);
  }

  private static void awaitBlockedOn(Object monitor) {
    int identity = System.identityHashCode(monitor);
    await(
        "the apply thread to block",
        () ->
            Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                .map(thread -> thread.getLockInfo())
                .anyMatch(lock -> lock != null && lock.getIdentityHashCode() == identity));
  }

  private Object evictOpenSegment() {
    Object segment = field(field(division.getRaftLog(), "cache"), "openSegment");
    RatisReflection.method(SEGMENT, "evictCache").invoke(segment);
    return segment;
  }

  private static File fileOf(Object segment) {
    return (File) RatisReflection.method(SEGMENT, "getFile").invoke(segment);
  }
}
