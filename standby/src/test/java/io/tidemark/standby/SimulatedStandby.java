package io.tidemark.standby;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.statemachine.cluster.FenceAlarm;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A standby's log, whose entries the real state machine applies to a real store. */
final class SimulatedStandby implements LocalCluster, AutoCloseable {
  private static final long START_MILLIS = 1_800_000_000_000L;

  private final SimulatedThreads threads;
  private final SimulatedNetwork network;
  private final LocalReplica replica;
  private long index;

  /** This many entries that promote time out, and commit later. Few faults are as dangerous. */
  int latePromotions;

  /** Called with each command that has succeeded. */
  Consumer<StandbyCommand> onApplied = _ -> {};

  SimulatedStandby(Path directory, SimulatedThreads threads, SimulatedNetwork network) {
    this.threads = threads;
    this.network = network;
    this.replica =
        LocalReplica.open(
            directory,
            new InitialCluster(
                1, List.of(io.tidemark.api.etcdserverpb.Member.newBuilder().setID(1).build())),
            MvccLimits.offline(),
            "simulated",
            new SnapshotMetrics(new MetricRegistry()));
    SupportedLevels.IMPLEMENTED.levels().stream()
        .skip(1)
        .forEach(level -> apply(Command.of(m -> m.setRaiseFeatureLevel(level.toRequest()))));
    StandbyCommand.Builder start = StandbyCommand.newBuilder();
    start
        .getSourceBuilder()
        .setUrls(String.join(",", SimulatedSource.URLS))
        .setFenceId(FenceAlarm.id(-2));
    apply(Command.of(m -> m.setStandby(start)));
  }

  private boolean apply(Command command) {
    index++;
    ByteString entry =
        EntryCodec.encode(new BatchId(1, 1, index), wallMillis(), List.of(command.encode()));
    if (!(replica.apply(1, index, entry).results().getFirst() instanceof CommandResult.Success)) {
      throw Status.UNAVAILABLE.withDescription("in the standby: rejected").asRuntimeException();
    }
    onApplied.accept(command.toMessage().getStandby());
    return true;
  }

  @Override
  public Settings settings() {
    return new Settings(1 << 20, 10_000, -1, false); // twenty revisions are a large backlog
  }

  @Override
  public LocalStore store() {
    return replica;
  }

  @Override
  public boolean leads() {
    return true; // a deposed leader believes so too
  }

  @Override
  public long nanoTime() {
    return threads.nanos();
  }

  @Override
  public long wallMillis() {
    return START_MILLIS + threads.nanos() / 1_000_000;
  }

  @Override
  public Runnable submit(StandbyCommand.Builder builder) {
    Command command = Command.of(m -> m.setStandby(builder));
    boolean isLate = builder.hasPromote() && latePromotions-- > 0;
    var unused =
        network.callLog(
            () -> apply(command),
            isLate ? SimulatedNetwork.Fault.LATE_REQUEST : network.faults.get());
    return () -> {};
  }

  @Override
  public void catchUp() {
    var unused = network.callLog(() -> true);
  }

  @Override
  public boolean await(BooleanSupplier condition, Duration timeout) {
    return threads.await(condition, timeout);
  }

  @Override
  public void close() {
    replica.close();
  }
}
