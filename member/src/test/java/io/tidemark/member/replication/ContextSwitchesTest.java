package io.tidemark.member.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Limits the context switches per write and per read in a three-member cluster. They dominate the
 * cost of a single request, and can be counted reliably where timings cannot.
 */
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "reads context switch counts from /proc")
@Tag("slow")
final class ContextSwitchesTest {
  private static final int REQUESTS = 400;

  /** A put takes about 30, of which 8 wait for the disk, and more on a busy machine. */
  private static final int MAX_PER_PUT = 48;

  /** A read barrier takes 4, and more on a busy machine. */
  private static final int MAX_PER_READ = 14;

  /** Threads that have no work of their own in a single request. */
  private static final Pattern HAND_OFFS = Pattern.compile("-propose|-complete");

  @TempDir Path directory;

  @Test
  void aRequestWakesFewThreads() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      assertSwitches("put on the leader", MAX_PER_PUT, () -> put(cluster.member(leader)));
      assertSwitches("put on a follower", MAX_PER_PUT, () -> put(cluster.member(follower)));
      assertSwitches("read on the leader", MAX_PER_READ, () -> cluster.committedIndex(leader));
      assertSwitches("read on a follower", MAX_PER_READ, () -> cluster.committedIndex(follower));
    }
  }

  private static long put(RaftMember member) {
    Command put = Command.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
    return TestCluster.revision(
        member.proposals().propose(put, Flow.INTERNAL, Runnable::run, new CallScope()).join());
  }

  private static void assertSwitches(String what, int limit, Callable<?> request) throws Exception {
    repeat(request, REQUESTS / 4);
    long switchesBefore = contextSwitches();
    long handOffsBefore = handOffs();
    assertTrue(switchesBefore > 0, "the kernel counts context switches");
    repeat(request, REQUESTS);
    long switches = (contextSwitches() - switchesBefore) / REQUESTS;
    long handOffs = handOffs() - handOffsBefore;

    assertTrue(switches <= limit, () -> switches + " context switches per " + what);
    // Periodic work wakes these threads too, but far less than once per request.
    assertTrue(handOffs < REQUESTS / 2, () -> what + ": " + handOffs + " hand-offs in all");
  }

  private static void repeat(Callable<?> request, int times) throws Exception {
    for (int n = 0; n < times; n++) {
      request.call();
    }
  }

  private static long handOffs() {
    return Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .filter(thread -> HAND_OFFS.matcher(thread.getThreadName()).find())
        .mapToLong(ThreadInfo::getWaitedCount)
        .sum();
  }

  /** Returns the total voluntary context switches of this process's live threads. */
  private static long contextSwitches() throws IOException {
    try (Stream<Path> tasks = Files.list(Path.of("/proc/self/task"))) {
      return tasks.mapToLong(ContextSwitchesTest::voluntarySwitches).sum();
    }
  }

  private static long voluntarySwitches(Path task) {
    try (Stream<String> lines = Files.lines(task.resolve("status"))) {
      return lines
          .filter(line -> line.startsWith("voluntary_ctxt_switches:"))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1).trim()))
          .sum();
    } catch (IOException | UncheckedIOException ended) {
      return 0; // the thread has exited
    }
  }
}
