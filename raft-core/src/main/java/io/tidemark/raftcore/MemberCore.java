package io.tidemark.raftcore;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.raftcore.apply.AppliedEntryDumper;
import io.tidemark.raftcore.apply.ApplyLatencyRecorder;
import io.tidemark.raftcore.apply.ApplyListener;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.IncarnationFile;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.datadir.StorageOpener;
import io.tidemark.raftcore.datadir.WalDirectory;
import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.raftcore.lease.KeepAliveBatcher;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.metrics.CompactionMetrics;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.monitor.ElectionLogger;
import io.tidemark.raftcore.monitor.LeaderContactMonitor;
import io.tidemark.raftcore.monitor.PeerProber;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.ReverseStreamDialer;
import io.tidemark.raftcore.peer.ReverseStreamRegistry;
import io.tidemark.raftcore.propose.Proposer;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a running member and the calls between them.
 *
 * <p>Built whole before Ratis starts, so that Ratis's threads see every field. The order of what
 * happens to an applied entry stands in {@link #applied}.
 */
final class MemberCore implements ApplyListener, RaftEventListener {
  private static final Logger LOG = LoggerFactory.getLogger(MemberCore.class);

  /** A member that still has much to catch up with by then needs a store in good order. */
  private static final Duration SETTLES_AFTER = Duration.ofSeconds(15);

  final RaftMemberConfig settings;
  final MemberExecutors threads;
  final LocalReplica replica;
  final WatchableStore watch;
  final AppliedIndexTracker appliedIndex;
  final RatisNode node;
  final PeerClient channels;
  final Proposer proposer;
  final ReadIndexBatcher barriers;
  final MembershipManager membership;
  final BackgroundTasks upkeep;
  final LeaseClock leaseClock;
  final Lessor leaseKeeper;
  final KeepAliveBatcher keepAlives;
  final LeaseMetrics leaseCounters;
  final WriteMetrics writeMetrics;
  final PeerMetrics traffic = new PeerMetrics();
  final ElectionLogger elections;
  final StatusReporter figures = new StatusReporter(this);

  private final PeerTransport transport;
  private final ReverseStreamDialer reverseDialer;
  private final FatalErrorHandler faults;
  private final SnapshotStorage snapshots = new SnapshotStorage();
  private final Snapshotter checkpoints;
  private final LeaderContactMonitor silence;
  private final CompactionMetrics compactions;
  final ApplyLatencyRecorder applyTimes;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicBoolean settled = new AtomicBoolean();

  /** Builds a member; nothing stays open when that fails. {@link #start} follows. */
  static MemberCore open(
      RaftMemberConfig settings,
      MemberEnvironment surroundings,
      FatalErrorHandler faults,
      MetricRegistry registry)
      throws IOException {
    CloseOnFailure parts = new CloseOnFailure();
    try {
      return new MemberCore(settings, surroundings, faults, registry, parts);
    } catch (IOException | RuntimeException | Error e) {
      parts.closeAfter(e);
      throw e;
    }
  }

  private MemberCore(
      RaftMemberConfig settings,
      MemberEnvironment surroundings,
      FatalErrorHandler faults,
      MetricRegistry registry,
      CloseOnFailure parts)
      throws IOException {
    this.settings = settings;
    this.faults = faults;
    this.elections = new ElectionLogger(RatisNode.peerId(settings.memberId()));
    this.compactions = new CompactionMetrics(registry);
    SnapshotMetrics metrics = new SnapshotMetrics(registry);
    Path member = settings.dataDirectory().resolve("member");
    Path raft = member.resolve("raft");
    Path building = member.resolve("checkpoint");
    // Both before anything else is touched: what is made here stays usable under other flags.
    StorageOpener.probePeerPort(settings);
    Files.createDirectories(raft);
    MemberIdentityFile.claim(member, settings);
    WalDirectory.attach(settings);
    Path received = raft.resolve(RatisNode.group(settings.clusterId()).toString()).resolve("sm");
    this.transport = parts.opened(new PeerTransport(settings));
    this.threads =
        parts.opened(
            new MemberExecutors(settings.name(), e -> fault("working in the background", e)));
    this.replica =
        parts.opened(
            StorageOpener.store(
                member.resolve("kv"),
                new StoreDirectory(
                    member.resolve("kv"), received, settings.mvccLimits(), settings.name()),
                settings.genesis(),
                metrics));
    this.watch =
        parts.opened(
            new WatchableStore(
                settings.name(),
                replica,
                settings.watchLimits(),
                e -> fault("serving watchers", e)));
    replica.authority().setChangeListener(watch::permissionsChanged);
    this.appliedIndex = new AppliedIndexTracker(replica.applied().index(), threads.complete);
    UUID group = RatisNode.group(settings.clusterId());
    String self = RatisNode.peerId(settings.memberId());
    PeerRpcHandler peerHandler = new PeerRpcHandler(this);
    ReverseStreamRegistry reverse =
        new ReverseStreamRegistry(group, self, settings.electionTimeout());
    this.node =
        new RatisNode(
            settings,
            surroundings.routes(),
            raft,
            building,
            replica,
            snapshots,
            AppliedEntryDumper.before(this, settings.name()),
            this,
            peerHandler,
            reverse,
            transport,
            traffic);
    parts.opened(node::close);
    metrics.watchLog(node.log());
    metrics.watchStore(replica::memoryBytes);
    this.channels = new PeerClient(group, node::openChannel, reverse, traffic);
    this.reverseDialer = new ReverseStreamDialer(group, self, channels, peerHandler);
    this.checkpoints =
        new Snapshotter(
            replica,
            snapshots,
            building,
            settings.limits(),
            threads.background,
            node::purge,
            metrics);
    BatchId run = new BatchId(settings.memberId(), IncarnationFile.begin(member), 0);
    this.leaseClock = new LeaseClock(surroundings.leaseNanos(), replica.leases().clock());
    this.leaseCounters = new LeaseMetrics(registry);
    this.leaseKeeper =
        new Lessor(
            node,
            replica,
            leaseClock,
            settings.electionTimeout(),
            run,
            threads.leaseThread(),
            leaseCounters);
    LeaderClient line = new LeaderClient(node, channels, leaseKeeper, settings.requestTimeout());
    this.keepAlives =
        new KeepAliveBatcher(
            line, () -> node.leader() != null, settings.requestTimeout(), threads.complete);
    this.silence =
        new LeaderContactMonitor(settings.name(), settings.electionTimeout().multipliedBy(3));
    this.writeMetrics = new WriteMetrics(registry);
    this.proposer =
        new Proposer(
            settings.name(),
            run,
            settings.limits(),
            RaftLimits.ENTRY_BYTES_MAX,
            settings.requestTimeout(),
            line,
            threads.complete,
            writeMetrics,
            e -> fault("proposing", e));
    this.barriers =
        new ReadIndexBatcher(line, appliedIndex, settings.requestTimeout(), threads.complete);
    this.membership =
        new MembershipManager(
            settings, replica, appliedIndex, node, channels, threads, this::leave);
    this.applyTimes = new ApplyLatencyRecorder(writeMetrics, settings.slowApply());
    this.upkeep = new BackgroundTasks(this, e -> fault("hashing the store", e));
  }

  void start() throws IOException {
    if (replica.store().resumedCompaction()) {
      compactions.scheduled(replica.store(), replica.compactRevision());
    }
    watch.start();
    proposer.start();
    StorageOpener.log(settings, node);
    long tick = Math.max(20, Math.min(100, settings.electionTimeout().toMillis() / 10));
    threads.every(tick, this::tick);
    membership.start();
    upkeep.start();
    threads.everyForLeases(Lessor.TICK_MILLIS, leaseKeeper::tick);
    threads.every(settings.heartbeatInterval().toMillis(), node.transfers()::checkQuorum);
    threads.every(settings.heartbeatInterval().toMillis(), node.transfers()::checkLog);
    threads.every(settings.electionTimeout().toMillis() / 2, node::lookForVoters);
    PeerProber prober =
        new PeerProber(settings, membership::others, channels, traffic, threads.timer);
    threads.every(PeerProber.INTERVAL.toMillis(), prober::tick);
    threads.every(settings.electionTimeout().toMillis() / 2, this::maintainReverseStreams);
    threads.after(SETTLES_AFTER, this::settle);
  }

  /**
   * Begins what a start has put off, as it takes disk and cores from whoever waits for this member.
   * To be called when it serves. Any thread; doesn't block.
   */
  void settle() {
    if (settled.compareAndSet(false, true)) {
      threads.background.execute(() -> replica.store().enableAutoCompaction());
      threads.background.execute(snapshots::prune);
    }
  }

  /** Thread: apply. */
  @Override
  public void applied(AppliedEntry entry, long index, ByteString bytes, long beganNanos) {
    long endedNanos = System.nanoTime();
    applyTimes.applied(bytes, index, beganNanos, endedNanos);
    if (!entry.batches().isEmpty()) {
      watch.notify(entry.batches());
    }
    if (entry.compactRevision() != 0) {
      Failpoint.AFTER_COMPACT.hit();
      watch.onCompaction(entry.compactRevision());
      compactions.scheduled(replica.store(), entry.compactRevision());
    }
    if (entry.membersChanged()) {
      Failpoint.BEFORE_CONF_CHANGE.hit();
    }
    boolean firstTable = !membership.known();
    if (entry.membersChanged() || firstTable) {
      membership.read();
    }
    appliedIndex.advance(index);
    leasesApplied(entry);
    proposer.onApplied(entry, beganNanos, endedNanos);
    if (entry.membersChanged()) {
      membersChanged();
    } else if (firstTable) {
      membership.follow();
    }

    checkpoints.onApplied(bytes.size());
  }

  private void membersChanged() {
    membership.follow();
    checkpoints.onMembersChanged();
    if (membership.removed()) {
      proposer.close(); // nothing of a removed member is applied any more
    }
  }

  private void leasesApplied(AppliedEntry entry) {
    if (entry.leases() != LeaseChanges.NONE) {
      leaseCounters.count(entry.leases(), replica.leases());
      if (entry.leases().clock() != LeaseChanges.CLOCK_UNCHANGED) {
        leaseClock.heard(entry.leases().clock());
      }
    }
    leaseKeeper.onApplied(entry);
  }

  /** Thread: apply. */
  @Override
  public void advanced(long index) {
    if (!membership.known()) {
      membership.read(); // the first position brings the founders
      membership.follow();
    }
    appliedIndex.advance(index);
  }

  /** Thread: apply. */
  @Override
  public void restored(long index) {
    watch.restore();
    leaseClock.heard(replica.leases().clock());
    LOG.atInfo()
        .addKeyValue("watchers", watch.stats().watchers())
        .log("resuming watchers on the restored store");
    membership.read();
    appliedIndex.advance(index);
    proposer.onRestored(replica::outcomes);
    membersChanged();
  }

  /** Called on Ratis's threads, under its lock. */
  @Override
  public void groupClosed() {
    if (closed.compareAndSet(false, true)) {
      threads.timer.execute(
          () -> {
            Futures.logFailure(membership.closed().thenAccept(this::onClosed));
          });
    }
  }

  private void onClosed(boolean left) {
    if (!left) {
      fault("replicating", new IllegalStateException("Ratis closed this member's group"));
    }
  }

  /** Thread: timer. */
  private void leave() {
    end("removed", () -> faults.onRemoved(settings.name()));
  }

  /** Called under Ratis's lock: only hands over. */
  @Override
  public void leadershipChanged() {
    threads.timer.execute(this::onLeaderEvent);
  }

  @Override
  public void fault(String what, Throwable cause) {
    end("fault", () -> faults.onFault(settings.name(), what, cause));
  }

  private void end(String role, Runnable tell) {
    if (!ended.compareAndSet(false, true)) {
      return;
    }
    node.expectClose();
    proposer.close();
    barriers.close();
    keepAlives.close();
    // A thread of its own: the handler may end the process, which must not wait for this thread.
    Thread teller = new Thread(tell, "tidemark-" + settings.name() + "-" + role);
    teller.setDaemon(true);
    teller.start();
  }

  /** Ends everything, Ratis first; the store is flushed. */
  void close() {
    close(LocalReplica::close);
  }

  /** As above, but what the store hasn't flushed is lost. */
  void abandon() {
    close(LocalReplica::abandon);
  }

  private void close(Consumer<LocalReplica> last) {
    proposer.close();
    boolean quiet = node.close();
    barriers.close();
    keepAlives.close();
    membership.close();
    leaseKeeper.close();
    upkeep.close();
    proposer.stop();
    channels.close();
    transport.close();
    watch.close();
    threads.close();
    if (quiet) {
      last.accept(replica);
    } // else an apply may still run on its files
  }

  private void tick() {
    elections.sample(node);
    silence.look(node.leaderCommit().heard().age(), appliedIndex.get(), replica.revision());
    node.rounds().tick();
    channels.tick();
    proposer.tick();
    barriers.tick();
    keepAlives.tick();
  }

  private void maintainReverseStreams() {
    reverseDialer.maintain(
        membership.others().stream().map(RatisNode::peerId).toList(), node.leads());
  }

  private void onLeaderEvent() {
    elections.sample(node);
    if (!node.leads()) {
      node.rounds().onLeadershipLost();
    }
    proposer.onLeaderEvent();
    barriers.onLeaderEvent();
    leaseKeeper.lookSoon();
    keepAlives.onLeaderEvent();
  }
}
