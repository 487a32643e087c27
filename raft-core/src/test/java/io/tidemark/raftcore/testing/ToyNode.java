package io.tidemark.raftcore.testing;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.peer.PeerServices;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** The smallest application of a {@link ReplicatedLog}: a {@link ToyStateMachine} and a clock. */
final class ToyNode implements RaftEventListener {
  final ToyStateMachine stateMachine;
  final ReplicatedLog log;
  private final RaftNodeConfig config;
  private final PeerTransport transport;
  private final LongConsumer onElected;
  private final Consumer<String> fatalErrors;
  private final ExecutorService background = Executors.newSingleThreadExecutor();
  private final ScheduledExecutorService timer =
      new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());

  ToyNode(
      RaftNodeConfig config,
      ToyStateMachine stateMachine,
      PeerAddressBook addressBook,
      MetricRegistry metrics,
      LongConsumer onElected,
      Consumer<String> fatalErrors)
      throws IOException {
    this.config = config;
    this.fatalErrors = fatalErrors;
    this.onElected = onElected;
    this.stateMachine = stateMachine;
    this.transport = new PeerTransport(PeerIds.of(config.memberId()), null);
    this.log =
        new ReplicatedLog(
            config,
            addressBook,
            transport,
            stateMachine,
            new ReplicatedLog.Threads(timer, background),
            metrics,
            new SnapshotMetrics(metrics));
  }

  void start(Supplier<Collection<Long>> otherMembers) throws IOException {
    PeerServices none = new PeerServices(List.of(), List.of(), List.of(), id -> false);
    log.start(stateMachine, stateMachine.appliedIndex(), this, none);
    repeat(RaftNodeConfig.tickInterval(config.electionTimeout()), log::tick);
    repeat(
        config.electionTimeout().dividedBy(2), () -> log.maintainConnections(otherMembers.get()));
  }

  private void repeat(Duration interval, Runnable task) {
    long nanos = interval.toNanos();
    var unused = timer.scheduleWithFixedDelay(() -> run(task), nanos, nanos, TimeUnit.NANOSECONDS);
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      onFatalError("running a timer task", e);
    }
  }

  /** Closes the log without saving the state machine. */
  void close() {
    log.close();
    timer.shutdownNow();
    background.shutdown();
    ToyCluster.await("the last snapshot", background::isTerminated);
    transport.close();
  }

  @Override
  public void onLeadershipChanged() {
    long term = log.leadership().term(); // first, since a leadership ends before the term changes
    if (log.leadership().isLeader() && log.leadership().term() == term) {
      onElected.accept(term);
    }
    timer.execute(() -> run(log::onLeadershipChanged));
  }

  @Override
  public void onGroupClosed() {
    fatalErrors.accept(log.peerId() + ": Ratis closed the group");
  }

  @Override
  public void onFatalError(String operation, Throwable cause) {
    transport.sockets().close();
    LoggerFactory.getLogger(ToyNode.class).error("fatal error while {}", operation, cause);
    fatalErrors.accept(log.peerId() + " " + operation + ": " + cause);
  }
}
