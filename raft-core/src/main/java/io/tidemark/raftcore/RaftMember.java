package io.tidemark.raftcore;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.apply.LocalStore;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.lease.KeepAliveBatcher;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.TidemarkMetricRegistries;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.propose.Proposals;
import io.tidemark.raftcore.propose.ProposerStats;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.readindex.LinearizableReads;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.statemachine.command.Command;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a Raft cluster, without the client API layer. The server uses it through {@link
 * Proposals}, {@link LinearizableReads} and {@link ClusterAdmin}, and reads its state from {@link
 * LocalStore} and {@link StatusReporter}. Comparable to etcd's {@code EtcdServer}.
 *
 * <p>Thread-safe. Several members may run in one JVM. Only {@link #start}, {@link #awaitReady} and
 * {@link #stop} block. A disk error or corruption is reported once to the {@link
 * FatalErrorHandler}; the member then rejects all requests until it is stopped.
 */
public final class RaftMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final MemberCore core;
  private final CountDownLatch published = new CountDownLatch(1);
  private final AtomicBoolean stopped = new AtomicBoolean();

  private RaftMember(MemberCore core) {
    this.core = core;
  }

  /**
   * Opens the store and the Raft log and joins the cluster. Returns without waiting for a leader.
   *
   * @param environment the lease clock and the peer address mapping
   * @param errorHandler notified once if the member fails
   * @param metrics the registry for the metrics of this member and its Ratis server
   * @throws UncheckedIOException if the data directory or the peer port cannot be used
   */
  public static RaftMember start(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry metrics) {
    String peerId = RatisNode.peerId(config.memberId());
    TidemarkMetricRegistries.register(peerId, metrics);
    MemberCore core = null;
    try {
      core = MemberCore.open(config, environment, errorHandler, metrics);
      core.start();
    } catch (IOException | RuntimeException e) {
      if (core != null) {
        core.close();
      }
      TidemarkMetricRegistries.unregister(peerId);
      throw e instanceof IOException io
          ? new UncheckedIOException(describe(io), io)
          : (RuntimeException) e;
    }
    RaftMember member = new RaftMember(core);
    member.publish();
    return member;
  }

  /**
   * Describes an I/O error. The message of a {@link FileSystemException} is often only a path, so
   * the class name is included.
   */
  private static String describe(IOException e) {
    String message = e.getMessage();
    return e instanceof FileSystemException || message == null ? e.toString() : message;
  }

  public Proposals proposals() {
    return core.proposer;
  }

  public LinearizableReads reads() {
    return core.readIndexBatcher;
  }

  public ClusterAdmin admin() {
    return core.membership;
  }

  public LocalStore store() {
    return core.replica;
  }

  public StatusReporter statusReporter() {
    return core.statusReporter;
  }

  public BackgroundTasks backgroundTasks() {
    return core.backgroundTasks;
  }

  public KeepAliveBatcher keepAlives() {
    return core.keepAliveBatcher;
  }

  /** Returns this member's estimate of the cluster's {@link LeaseClock}, in milliseconds. */
  public long leaseClock() {
    return core.leaseClock.now();
  }

  /** Returns statistics on the proposals that this member has accepted and not yet completed. */
  public ProposerStats proposerStats() {
    return core.proposer.stats();
  }

  public PeerMetrics peerMetrics() {
    return core.peerMetrics;
  }

  /** Returns the number of leader changes that this member has seen since it started. */
  public long leaderChanges() {
    return core.electionLogger.leaderChanges();
  }

  public ReadIndexBatcher readIndexBatcher() {
    return core.readIndexBatcher;
  }

  public WatchableStore watchableStore() {
    return core.watchableStore;
  }

  /** Returns the bound peer port, or -1 for a Unix domain socket. */
  public int peerPort() {
    return core.node.peerPort();
  }

  /** Returns this member's local Raft and store status. */
  public RaftStatus status() {
    return core.statusReporter.status();
  }

  /**
   * Blocks until this member has published its name and client URLs to the cluster and has applied
   * that entry.
   *
   * @return false if the timeout elapsed first
   */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    return published.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops the member: rejects new proposals, transfers leadership if it is the leader and has
   * peers, and closes all components.
   *
   * @param timeout limits the leadership transfer only, not the time needed to close
   */
  public void stop(Duration timeout) {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    core.node.expectClose();
    core.proposer.close();
    core.node
        .leadershipTransfers()
        .transferBeforeShutdown(
            timeout.compareTo(STOP_TIMEOUT) < 0 ? timeout : STOP_TIMEOUT.dividedBy(2));
    core.close();
    TidemarkMetricRegistries.unregister(core.node.id());
  }

  @Override
  public void close() {
    stop(STOP_TIMEOUT);
  }

  /**
   * Simulates a crash without exiting the process. Leadership is not transferred and the store is
   * not flushed, so the next start replays the log. Unlike in a real crash, log writes in progress
   * are completed.
   */
  public void abort() {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    core.node.expectClose();
    core.closeWithoutFlush();
    TidemarkMetricRegistries.unregister(core.node.id());
  }

  /**
   * Cancels the store's background work so that it does not delay the exit of a process in which
   * this member is still closing. The store accepts no writes afterwards.
   */
  public void cancelBackgroundWork() {
    core.replica.store().cancelBackgroundWork();
  }

  private void publish() {
    Member member =
        Member.newBuilder()
            .setID(core.config.memberId())
            .setName(core.config.name())
            .addAllClientURLs(core.config.clientUrls())
            .build();
    ByteString command = new Command.PublishMember(member).encode();
    Futures.logFailure(core.proposer.propose(command).thenAccept(this::onPublished));
  }

  private void onPublished(ProposalResult result) {
    if (result instanceof ProposalResult.Applied) {
      LOG.atInfo()
          .addKeyValue("local-member-id", core.node.id())
          .addKeyValue("name", core.config.name())
          .addKeyValue("client-urls", core.config.clientUrls())
          .addKeyValue("cluster-id", Long.toHexString(core.config.clusterId()))
          .log("published local member to cluster through raft");
      core.applyLatency.enableLogging();
      published.countDown();
      core.startDeferredWork();
    } else {
      core.executors.retryLater(this::publish);
    }
  }
}
