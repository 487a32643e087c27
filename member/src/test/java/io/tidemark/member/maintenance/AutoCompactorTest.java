package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTimestamps;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that a due compaction is proposed once, and retried if it fails. */
class AutoCompactorTest {
  private final List<Command> proposed = new ArrayList<>();
  private CompletableFuture<ProposalResult> result = new CompletableFuture<>();
  private long revision = 110;
  private boolean isLeader = true;
  private final AutoCompactor compactor =
      new AutoCompactor(
          "m",
          CompactionSchedule.of(
                  new BackgroundTasksConfig(
                      Duration.ZERO, 100, Duration.ZERO, Duration.ZERO, false, null, 0),
                  0,
                  1)
              .orElseThrow(),
          new AutoCompactor.Dependencies(
              () -> 0, () -> revision, () -> isLeader, this::propose, Runnable::run));

  private CompletableFuture<ProposalResult> propose(Command command) {
    proposed.add(command);
    result = new CompletableFuture<>();
    return result;
  }

  private static Command compaction(long revision) {
    return Command.of(
        m -> m.setAutoCompact(CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  private static ProposalResult applied(CommandResult commandResult) {
    return new ProposalResult.Applied(commandResult, new ProposalTimestamps(0, 0, 0));
  }

  @Test
  void proposesOneCompactionAtATime() {
    compactor.tick();
    compactor.tick();
    assertEquals(List.of(compaction(10)), proposed);
    result.complete(applied(new CommandResult.Success(ByteString.EMPTY, revision)));
    compactor.tick();
    assertEquals(List.of(compaction(10)), proposed);
    revision = 120;
    compactor.tick();
    assertEquals(List.of(compaction(10), compaction(20)), proposed);
  }

  @Test
  void retriesUntilCompacted() {
    compactor.tick();
    result.complete(new ProposalResult.Unknown(EtcdError.TIMEOUT));
    compactor.tick();
    result.complete(new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS));
    compactor.tick();
    result.complete(applied(new CommandResult.Rejected(EtcdError.CORRUPT)));
    compactor.tick();
    result.complete(applied(new CommandResult.Rejected(EtcdError.COMPACTED)));
    compactor.tick();
    Command ten = compaction(10);
    assertEquals(
        List.of(ten, ten, ten, ten), proposed, "an already compacted revision counts as success");
  }

  @Test
  void onlyLeaderCompacts() {
    isLeader = false;
    compactor.tick();
    assertEquals(List.of(), proposed);
  }
}
