package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that many concurrent maximum-size commands neither cause a leader change nor exhaust a
 * resource.
 */
@Tag("slow")
class LargeProposalsTest {
  private static final int MAX_REQUEST_BYTES = 5 << 19;

  /** Long enough for a busy disk, since these tests are about size, not speed. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  @TempDir Path directory;

  @Test
  void largestCommandsInParallelKeepTheLeader() throws Exception {
    assertLargestCommandsKeepTheLeader(18);
  }

  @Test
  @Tag("long")
  void manyLargestCommandsInParallelKeepTheLeader() throws Exception {
    assertLargestCommandsKeepTheLeader(64);
  }

  private void assertLargestCommandsKeepTheLeader(int commands) throws Exception {
    RaftLimits defaults = RaftLimits.defaults();
    try (TestCluster cluster =
        new TestCluster(directory, 3, defaults, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long term = cluster.member(leader).statusReporter().status().term();
      ByteString largest = ByteString.copyFrom(new byte[MAX_REQUEST_BYTES - 100]);
      List<CompletableFuture<ProposalResult>> puts = new ArrayList<>();
      for (int n = 0; n < commands; n++) {
        puts.add(cluster.put(n % 3, "k" + n % 4, largest));
      }
      int applied = 0;
      for (CompletableFuture<ProposalResult> put : puts) {
        if (put.get(30, TimeUnit.SECONDS) instanceof ProposalResult.Applied) {
          applied++;
        }
      }
      assertEquals(
          term, cluster.member(leader).statusReporter().status().term(), applied + " were applied");
      for (int n = 0; n < 20; n++) {
        cluster.putSync(n % 3, "small", "s" + n);
      }
      assertEquals(term, cluster.member(leader).statusReporter().status().term());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * The proposer enforces the limit itself, because a larger entry would make the leader step down.
   */
  @Test
  void acceptsLargestEntryAndRejectsLarger() throws Exception {
    int maxCommandBytes = RaftLimits.MAX_ENTRY_BYTES - EntryCodec.overheadBytes();
    int value = 2 * maxCommandBytes - put(maxCommandBytes).encode().size();
    assertEquals(maxCommandBytes, put(value).encode().size());
    RaftLimits defaults = RaftLimits.defaults();
    try (TestCluster cluster =
        new TestCluster(directory, 3, defaults, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long term = cluster.member(leader).statusReporter().status().term();
      for (int member : List.of(leader, (leader + 1) % 3)) {
        TestCluster.revision(
            cluster.member(member).proposals().propose(put(value)).get(30, TimeUnit.SECONDS));
        long last = cluster.committedIndex(leader);
        assertEquals(
            new ProposalResult.NotStarted(EtcdError.REQUEST_TOO_LARGE),
            cluster.member(member).proposals().propose(put(value + 1)).get(30, TimeUnit.SECONDS));
        assertEquals(last, cluster.committedIndex(leader));
      }
      assertEquals(term, cluster.member(leader).statusReporter().status().term());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void theLeaderAppendsNoInvalidForwardedEntry() throws Exception {
    BatchId id = new BatchId(7, 1, 1);
    // An invalid client request must be accepted here; it is rejected individually at apply time.
    Command noKey = Command.put(PutRequest.getDefaultInstance());
    // A leader that has stepped down forwards its raise like any other proposal.
    Command raise =
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(1).setRelease("0.5")));
    ByteString valid =
        EntryCodec.encode(id, List.of(noKey.encode(), raise.encode(), put(1).encode()));
    Command leaderOnly =
        Command.of(m ->
            m.setCheckpointLeases(
                CheckpointLeasesRequest.newBuilder()
                    .setTerm(1)
                    .addAllCheckpoints(List.of())
                    .build()));
    Command unsupported =
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(2).setRelease("99.0")));
    Command removal = MemberChanges.remove(7, false);
    List<ByteString> invalid =
        List.of(
            EntryCodec.encode(id, List.of(removal.encode())),
            ByteString.copyFromUtf8("garbage"),
            valid.substring(0, valid.size() - 1),
            EntryCodec.encode(id, List.of(ByteString.copyFrom(new byte[] {-1, 0, 0, 0, 0}))),
            EntryCodec.encode(id, List.of(leaderOnly.encode())),
            EntryCodec.encode(id, List.of(unsupported.encode())),
            EntryCodec.encode(id, List.of(unsupported.withUser(new AuthInfo("u", 1)).encode())),
            EntryCodec.encode(
                id,
                List.of(
                    Command.of(m ->
                            m.setRaiseFeatureLevel(
                                RaiseFeatureLevelRequest.newBuilder()
                                    .setLevel(1)
                                    .setRelease("99.0")))
                        .encode())),
            EntryCodec.encode(new BatchId(7, 1, -1), List.of(put(1).encode())),
            EntryCodec.encode(id, List.of(put(RaftLimits.MAX_ENTRY_BYTES).encode())));
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMemberConfig config = cluster.initialMemberConfig(0);
      int port = config.listenPeerUrls().get(0).getPort();
      long timeout = TimeUnit.SECONDS.toNanos(30);
      long committed = cluster.committedIndex(0);
      PeerRpcMethods methods = new PeerRpcMethods(LogLayout.groupId(config.clusterId()));
      try (PeerClient peer =
          new PeerClient(
              methods,
              any -> cluster.openPeerChannel(port),
              new ReverseStreamRegistry(
                  methods, "test", sender -> false, TestCluster.ELECTION_TIMEOUT),
              new PeerMetrics(new MetricRegistry(), "1"))) {
        for (ByteString entry : invalid) {
          assertEquals(SubmitResult.REJECTED, peer.forward("a", entry, timeout).get());
        }
        assertEquals(SubmitResult.APPLIED, peer.forward("a", valid, timeout).get());
      }
      assertEquals(committed + 1, cluster.committedIndex(0));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** Together the responses exceed the apply budget of one entry; each one alone does not. */
  @Test
  void noCommandFailsBecauseOfTheOthersInItsEntry() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMember member = cluster.member(0);
      long before =
          TestCluster.revision(
              member.proposals().propose(put(MAX_REQUEST_BYTES)).get(30, TimeUnit.SECONDS));
      ByteString key = ByteString.copyFromUtf8("k");
      Command readAndWrite =
          Command.txn(
              TxnRequest.newBuilder()
                  .addSuccess(
                      RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
                  .addSuccess(
                      RequestOp.newBuilder()
                          .setRequestPut(PutRequest.newBuilder().setKey(key.concat(key))))
                  .build());
      List<CompletableFuture<Long>> revisions = new ArrayList<>();
      for (int n = 0; n < 64; n++) {
        revisions.add(member.proposals().propose(readAndWrite).thenApply(TestCluster::revision));
      }
      assertEquals(
          LongStream.rangeClosed(before + 1, before + 64).boxed().toList(),
          revisions.stream().map(CompletableFuture::join).sorted().toList());
    }
  }

  private static Command put(int valueBytes) {
    return Command.put(
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build());
  }
}
