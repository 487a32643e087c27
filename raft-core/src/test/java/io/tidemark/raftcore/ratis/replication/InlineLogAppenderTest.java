package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ratis.workaround.RatisInternals;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the leader sends, on which threads, and that it ignores outdated responses. */
@Timeout(120)
@Tag("slow")
final class InlineLogAppenderTest {
  private static final String RECEIVE = "RaftServerImpl.appendEntries";
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  @TempDir Path directory;

  @Test
  void entryIsSentReceivedAndCommittedWithoutAThreadSwitch() {
    try (ToyCluster cluster = new ToyCluster(directory, 2).startAll()) {
      Set<String> missing = ConcurrentHashMap.newKeySet();
      missing.addAll(List.of("send", "receive", "commit"));
      Thread proposer = Thread.currentThread();
      onSend(request -> {
        if (request.getEntriesCount() > 0 && Thread.currentThread().equals(proposer)) {
          missing.remove("send");
        } else if (isOnEventLoop() && isCalledBy("updateCommit")) {
          missing.remove("commit");
        }
      });
      CodeInjectionForTesting.put(
          RECEIVE,
          (local, remote, args) ->
              ((AppendEntriesRequestProto) args[1]).getEntriesCount() > 0
                  && isOnEventLoop()
                  && missing.remove("receive"));

      // The event loop commits an entry only if the leader's fsync ends before the follower's.
      for (int n = 0; n < 500 && !missing.isEmpty(); n++) {
        cluster.append(cluster.awaitLeader(-1), "v" + n);
      }
      assertEquals(Set.of(), missing);
    }
  }

  @Test
  void rejectionsOfPipelinedRequestsCauseOneRetransmission() {
    CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    try (ToyCluster cluster = new ToyCluster(directory, 3, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      String id = cluster.peerId(follower);
      cluster.append(follower, "first");
      LogAppender appender = appender(cluster, leader, follower);
      var stream = (ReplicationStream) RatisInternals.field(appender, "stream");
      long next = appender.getFollower().getNextIndex();
      List<Long> callIds = new CopyOnWriteArrayList<>();
      onSend(request -> {
        RaftRpcRequestProto header = request.getServerRequest();
        if (request.getEntriesCount() > 0 && header.getReplyId().toStringUtf8().equals(id)) {
          callIds.add(header.getCallId());
        }
      });
      CodeInjectionForTesting.put(
          RECEIVE,
          (local, remote, args) ->
              id.equals(local.toString())
                  && ((AppendEntriesRequestProto) args[1]).getEntriesCount() > 0
                  && resumed.join());
      try {
        for (int n : List.of(1, 2, 3)) {
          cluster.append(leader, "v" + n);
          ToyCluster.await("request " + n, () -> callIds.size() == n);
        }
        stream.onNext(rejection(callIds.get(0), next));
        ToyCluster.await("the retransmission", () -> callIds.size() == 4);
        stream.onNext(rejection(callIds.get(1), next));
        stream.onNext(rejection(callIds.get(2), next));

        assertEquals(next + 3, appender.getFollower().getNextIndex());
        assertFalse(stream.hasCapacity());
        assertEquals(4, callIds.size());
      } finally {
        resumed.complete(true);
      }
      assertEquals(List.of("first", "v1", "v2", "v3"), cluster.read(follower));
    }
  }

  /** Ratis would take a new appender for a new member's, and might not count its responses. */
  @Test
  void appenderOutlastsItsFailures() {
    try (ToyCluster cluster = new ToyCluster(directory, 2, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      InlineLogAppender appender = appender(cluster, leader, 1 - leader);
      AtomicInteger failures = new AtomicInteger(10);
      onSend(request -> {
        if (request.getEntriesCount() > 0 && failures.getAndDecrement() > 0) {
          throw new IllegalStateException("injected appender failure");
        }
      });

      assertEquals(1, cluster.append(leader, "v"));

      assertEquals(appender, appender(cluster, leader, 1 - leader));
    }
  }

  @Test
  void sendsASnapshotInsteadOfEntriesWithoutAPreviousEntry() {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      InlineLogAppender appender = appender(cluster, leader, follower);
      cluster.appendUntilPurged(leader, 10);
      List<String> lines = new ArrayList<>(cluster.read(follower));
      List<Long> unchecked = new CopyOnWriteArrayList<>();
      onSend(request -> {
        if (request.getEntriesCount() > 0 && !request.hasPreviousLog()) {
          unchecked.add(request.getEntries(0).getIndex());
        }
      });

      ToyCluster.await(
          "an index whose previous entry the leader has purged",
          () -> {
            long start = appender.getRaftLog().getStartIndex();
            if (appender.getPrevious(start) != null) { // its snapshot ends exactly there
              lines.add(lines.size() + "x".repeat(4 << 10));
              cluster.append(leader, lines.get(lines.size() - 1));
              return false;
            }
            appender.getFollower().setSnapshotIndex(start - 1);
            return true;
          });
      lines.add("last");
      cluster.append(leader, "last");

      assertEquals(lines, cluster.read(follower));
      assertEquals(List.of(), unchecked);
    }
  }

  private static AppendEntriesReplyProto rejection(long callId, long nextIndex) {
    AppendEntriesReplyProto.Builder reply =
        AppendEntriesReplyProto.newBuilder()
            .setResult(AppendEntriesReplyProto.AppendResult.INCONSISTENCY)
            .setNextIndex(nextIndex);
    reply.getServerReplyBuilder().setCallId(callId);
    return reply.build();
  }

  private static InlineLogAppender appender(ToyCluster cluster, int leader, int follower) {
    var registry = (LogAppenderRegistry) RatisInternals.field(cluster.node(leader), "appenders");
    return Objects.requireNonNull(registry.get(cluster.peerId(follower)));
  }

  private static void onSend(Consumer<AppendEntriesRequestProto> hook) {
    Failpoint.BEFORE_SEND_APPEND.enable(
        AppendEntriesRequestProto.class,
        request -> {
          hook.accept(request);
          return false;
        });
  }

  private static boolean isOnEventLoop() {
    return isCalledBy("channelRead");
  }

  private static boolean isCalledBy(String method) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(method)));
  }
}
