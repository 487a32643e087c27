package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.lease.LeaseResult;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.statemachine.command.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class IdleMemberTest {
  @TempDir Path directory;

  @Test
  void onlyThePeriodicChecksRemainAfterWork() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      Command grant =
          Command.of(
              m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(2).build()));
      cluster.member(leader).proposals().propose(grant).get();
      for (int i = 0; i < 3; i++) {
        assertInstanceOf(
            LeaseResult.Ttl.class, cluster.member(i).leases().keepAlives().request(1).get());
        cluster.putSync(i, "k", "v");
        assertEquals("v", cluster.read(i, "k"));
      }

      for (RaftMember member : cluster.runningMembers()) {
        MemberExecutors executors = member.executors();
        awaitOnlyPeriodicTasks("lease", executors.lease, 0);

        awaitOnlyPeriodicTasks("prober", executors.prober, 1);
        // These sample the leadership and maintain the connections.
        awaitOnlyPeriodicTasks("timer", executors.timer, 2);
      }
      // The leader's lease thread has come to rest only after expiring the lease.
      assertEquals(
          new LeaseResult.Ttl(0), cluster.member(leader).leases().keepAlives().request(1).get());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * Inspects the queue from its own thread. No other task is running then, so a timer that always
   * arms itself again is always in the queue.
   */
  private static void awaitOnlyPeriodicTasks(
      String name, ScheduledThreadPoolExecutor thread, int count) {
    TestCluster.await(
        "only " + count + " periodic tasks on the " + name + " thread",
        () ->
            CompletableFuture.supplyAsync(() -> hasOnlyPeriodicTasks(thread, count), thread)
                .join());
  }

  private static boolean hasOnlyPeriodicTasks(ScheduledThreadPoolExecutor thread, int count) {
    List<RunnableScheduledFuture<?>> tasks =
        thread.getQueue().stream()
            .<RunnableScheduledFuture<?>>map(task -> (RunnableScheduledFuture<?>) task)
            // The deferred work of the start may still be far ahead.
            .filter(task -> task.isPeriodic() || task.getDelay(TimeUnit.SECONDS) < 1)
            .toList();
    return tasks.size() == count && tasks.stream().allMatch(RunnableScheduledFuture::isPeriodic);
  }
}
