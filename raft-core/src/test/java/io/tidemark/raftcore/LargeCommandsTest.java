package io.tidemark.raftcore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.settings.RaftLimits;
import io.tidemark.statemachine.Command;
import io.tidemark.statemachine.EntryCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands as large as they come, many at once, depose nobody and use nothing up. */
class LargeCommandsTest {
  private static final int MAX = 5 << 19;

  /** Long enough for a busy disk: this is about sizes, not about speed. */
  private static final Duration CALM = Duration.ofSeconds(4);

  @TempDir Path directory;

  @Test
  void largestCommandsInParallelKeepTheLeader() throws Exception {
    RaftLimits defaults = RaftLimits.defaults(MAX);
    try (TestCluster cluster = new TestCluster(directory, 3, MAX, defaults, CALM).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long term = cluster.member(leader).status().term();
      ByteString largest = ByteString.copyFrom(new byte[MAX - 100]);
      List<CompletableFuture<ProposalResult>> puts = new ArrayList<>();
      for (int n = 0; n < 64; n++) {
        puts.add(cluster.put(n % 3, "k" + n % 4, largest));
      }
      int applied = 0;
      for (CompletableFuture<ProposalResult> put : puts) {
        if (put.get(30, TimeUnit.SECONDS) instanceof ProposalResult.Applied) {
          applied++;
        }
      }
      assertEquals(term, cluster.member(leader).status().term(), applied + " were applied");
      for (int n = 0; n < 20; n++) {
        cluster.putNow(n % 3, "small", "s" + n);
      }
      assertEquals(term, cluster.member(leader).status().term());
      assertEquals(List.of(), List.copyOf(cluster.faults));
    }
  }

  /** Whoever proposes, whatever it checked before: a larger entry would depose the leader. */
  @Test
  void theLargestEntryIsTakenAndALargerOneRefused() throws Exception {
    int room = (int) RatisNode.entryBytes(MAX) - EntryCodec.overheadBytes();
    int value = 2 * room - put(room).encoded().size();
    assertEquals(room, put(value).encoded().size());
    RaftLimits defaults = RaftLimits.defaults(MAX);
    try (TestCluster cluster = new TestCluster(directory, 3, MAX, defaults, CALM).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long term = cluster.member(leader).status().term();
      for (int member = 0; member < 3; member++) {
        TestCluster.revision(cluster.member(member).propose(put(value)).get(30, TimeUnit.SECONDS));
        long last = cluster.committedIndex(leader);
        assertEquals(
            new ProposalResult.NotStarted(EtcdError.REQUEST_TOO_LARGE),
            cluster.member(member).propose(put(value + 1)).get(30, TimeUnit.SECONDS));
        assertEquals(last, cluster.committedIndex(leader));
      }
      assertEquals(term, cluster.member(leader).status().term());
      assertEquals(List.of(), List.copyOf(cluster.faults));
    }
  }

  private static Command put(int valueBytes) {
    return new Command.Put(
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build());
  }
}
