package io.tidemark.member.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.stamp.StampTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an entry gets the time at which it is appended, however long it was under way. */
@Timeout(120)
@Tag("slow")
final class LateEntryTest {
  @Test
  void leaderReplacesTheTimeOfALateOrEarlyEntryFromAnyMember(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 2, RaftLimits.defaults(), Duration.ofSeconds(2)).startAll()) {
      long revision = cluster.putSync(0, "k", "v");
      String leader = PeerIds.of(cluster.member(0).statusReporter().status().leaderId());
      ByteString put =
          Command.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build())
              .encode();
      for (int sequence = 0; sequence < 4; sequence++) {
        long start = System.currentTimeMillis();
        long time = start + (sequence < 2 ? -5_000 : 3_600_000);
        ByteString entry = EntryCodec.encode(new BatchId(77, 1, sequence), time, List.of(put));
        assertEquals(
            SubmitResult.APPLIED,
            cluster
                .member(sequence % 2)
                .log()
                .propose(leader, entry, Duration.ofSeconds(30).toNanos())
                .get());
        revision++;
        cluster.read(0, "k");
        try (ReadView view = cluster.member(0).store().view()) {
          long stamped = Objects.requireNonNull(StampTable.find(view, revision)).timeMillis();
          assertTrue(
              start <= stamped && stamped <= System.currentTimeMillis(), "entry " + sequence);
        }
      }
    }
  }
}
