package io.tidemark.member.monitor;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.PeerStatusRequest;
import io.tidemark.api.tidemarkpb.BackupStatus;
import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.api.tidemarkpb.WatcherList;
import io.tidemark.api.tidemarkpb.WatcherQuery;
import io.tidemark.api.tidemarkpb.WatcherStats;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.WatcherListing;
import io.tidemark.watch.model.WatchStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Reports the status of this member and fetches the status of the others by peer RPC. Thread-safe.
 */
public final class StatusReporter {
  private static final long RPC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Far longer than a running watch dispatcher needs. A stopped dispatcher never responds. */
  private static final long LIST_WATCHERS_TIMEOUT_MILLIS = 500;

  /** Bounds the size of a listing, because a watched key may be as long as a request. */
  private static final int MAX_LISTED_KEY_BYTES = 256;

  private final RaftMemberConfig config;
  private final ReplicatedLog log;
  private final LocalReplica replica;
  private final AppliedIndexTracker appliedIndex;
  private final WatchableStore watchableStore;
  private final MembershipManager membership;
  private final PeerProber prober;
  private final MemberRpc rpc;
  private final Executor completionExecutor;
  private volatile Supplier<List<ClientUsage>> clientUsage = List::of;
  private volatile Supplier<Optional<BackupStatus>> backupStatus = Optional::empty;
  private volatile Supplier<Optional<StandbyStatus>> standbyStatus = Optional::empty;
  private volatile long quotaBytes = -1;
  private volatile LongSupplier rejectedCost = () -> 0;
  private volatile OptionalLong servingSinceNanos = OptionalLong.empty();

  public StatusReporter(
      MemberContext context,
      WatchableStore watchableStore,
      MembershipManager membership,
      PeerProber prober) {
    this.config = context.config();
    this.log = context.log();
    this.replica = context.replica();
    this.appliedIndex = context.appliedIndex();
    this.watchableStore = watchableStore;
    this.membership = membership;
    this.prober = prober;
    this.rpc = context.rpc();
    this.completionExecutor = context.executors().completion;
  }

  /** Returns the fields of a probe's response that describe this member's memory. */
  public DescribeClusterResponse describeMemory() {
    return isReadReplica()
        ? DescribeClusterResponse.getDefaultInstance()
        : DescribeClusterResponse.newBuilder()
            .setHeapBytes(config.memory().heap().bytes())
            .setLongKeyBytes(replica.longKeyBytes())
            .build();
  }

  /** Sets the source of the clients in this member's status. It must not block. */
  public void setClientUsage(Supplier<List<ClientUsage>> source) {
    clientUsage = source;
  }

  /** Sets the source of the continuous backup's status. It must not block. */
  public void setBackupStatus(Supplier<Optional<BackupStatus>> source) {
    backupStatus = source;
  }

  /** Sets the source of the standby's status. It must not block. */
  public void setStandbyStatus(Supplier<Optional<StandbyStatus>> source) {
    standbyStatus = source;
  }

  /** Sets the storage quota, and the source of the cost of the write that last exceeded it. */
  public void setQuota(long bytes, LongSupplier rejectedCost) {
    this.rejectedCost = rejectedCost;
    quotaBytes = bytes;
  }

  /** Returns this member's local Raft and store status. */
  public RaftStatus status() {
    String leader = log.leadership().leader();
    Leadership.LeaderCommit leaderCommit = log.leadership().observeLeaderCommit();
    return new RaftStatus(
        config.memberId(),
        leader == null ? 0 : PeerIds.memberId(leader),
        log.leadership().term(),
        log.entries().commitIndex(),
        appliedIndex.get(),
        membership.isLearner(),
        leaderCommit.commitIndex(),
        leaderCommit.age(),
        replica.revision(),
        watchableStore.notifiedRevision(),
        replica.logicalBytes() + replica.pinnedBytes(),
        replica.logicalBytes());
  }

  /** Returns this member's current Raft term. */
  public long term() {
    return log.leadership().term();
  }

  /** Returns the term in which this member is a leader that has committed an entry, or -1. */
  public long readyLeaderTerm() {
    return log.leadership().readyLeaderTerm();
  }

  /** Returns the ID of this member's timeline, or an empty string until it has one. */
  public String timeline() {
    return log.addressBook().timeline();
  }

  /** Returns how many entries this member has missed during a restart, or 0 at its first start. */
  public long missedEntries() {
    long lastIndex = log.entries().lastIndexAtStart();
    return lastIndex < 0 ? 0 : Math.max(0, appliedIndex.get() - lastIndex);
  }

  /** Returns whether this member currently has a known leader. */
  public boolean hasLeader() {
    return log.leadership().leader() != null;
  }

  /**
   * Returns whether this member has a leader, or had one less than an election timeout ago. An etcd
   * member notices no failure earlier, and a leadership transfer or the replacement of a leader
   * that has exited ends well within that time. Does not block.
   */
  public boolean hadLeaderRecently() {
    return log.leadership().hadLeaderRecently();
  }

  /** Records whether this member accepts client requests, which the other members can see. */
  public void setServing(boolean serving) {
    servingSinceNanos = serving ? OptionalLong.of(System.nanoTime()) : OptionalLong.empty();
  }

  /** Returns for how long this member has been serving clients, or 0 if it is not. */
  public long servingMillis() {
    OptionalLong since = servingSinceNanos;
    return since.isEmpty()
        ? 0
        : 1 + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since.getAsLong());
  }

  /** Returns whether the last probe found another voter that serves clients. */
  public boolean isAnotherMemberServing() {
    return membership.voters().stream().anyMatch(voter -> prober.servingMillis(voter.id()) > 0);
  }

  /** Returns whether this member is a read replica. */
  public boolean isReadReplica() {
    return log.group().isReadReplica();
  }

  /**
   * Returns whether this member is a learner other than a read replica, and therefore serves only
   * local requests. Cheap enough to be called for every RPC.
   */
  public boolean isOrdinaryLearner() {
    return membership.isLearner() && !isReadReplica();
  }

  /** Returns whether this member is known to be a voter or a read replica. */
  public boolean isVoterOrReadReplica() {
    return membership.isVoter() || isReadReplica();
  }

  /**
   * Returns the number of committed entries that each read replica has not acknowledged, by
   * hexadecimal member ID, or an empty map if this member is not the leader.
   */
  public Map<String, Long> readReplicaLags() {
    Map<String, Long> lags = new TreeMap<>();
    if (log.leadership().isLeader()) {
      long commitIndex = log.entries().commitIndex();
      Map<String, Long> matchIndexes = log.group().matchIndexes();
      for (long id : membership.readReplicas()) {
        String peerId = PeerIds.of(id);
        lags.put(peerId, Math.max(0, commitIndex - matchIndexes.getOrDefault(peerId, -1L)));
      }
    }
    return lags;
  }

  /** Returns whether this member is a candidate or pre-candidate. */
  public boolean isCampaigning() {
    return log.leadership().isCandidate();
  }

  /**
   * Returns the match index of each follower by hexadecimal member ID, or an empty map if this
   * member is not the leader.
   */
  public Map<String, Long> matchIndexes() {
    return log.group().matchIndexes();
  }

  /**
   * Waits for the fsync of the Raft log that is in progress, if any. Does not block.
   *
   * @return false after the request timeout; never completes exceptionally
   */
  public CompletableFuture<Boolean> logFlushed() {
    return log.entries()
        .flushed()
        .thenApply(flushed -> true)
        .completeOnTimeout(false, config.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Returns the local status, with the requested watchers if they can be listed in time. The future
   * never completes exceptionally.
   */
  public CompletableFuture<MemberStatus> localStats(PeerStatusRequest request) {
    CompletableFuture<Optional<WatcherListing>> listing =
        CompletableFuture.completedFuture(Optional.empty());
    if (request.hasWatchers()) {
      WatcherQuery query = request.getWatchers();
      listing =
          watchableStore
              .listWatchers(new KeyRange(query.getKey(), query.getRangeEnd()))
              .thenApply(Optional::of)
              .orTimeout(LIST_WATCHERS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
              .exceptionally(busy -> Optional.empty());
    }
    return listing.thenApplyAsync(this::memberStatus, completionExecutor);
  }

  private MemberStatus memberStatus(Optional<WatcherListing> listing) {
    RaftStatus status = status();
    MemberStatus.Builder builder = MemberStatus.newBuilder();
    listing.map(StatusReporter::toProto).ifPresent(builder::setWatcherList);
    backupStatus.get().ifPresent(builder::setBackup);
    standbyStatus.get().ifPresent(builder::setStandby);
    return builder
        .setFenced(replica.alarms().isFenced())
        .setMemberId(status.memberId())
        .setLeaderId(status.leaderId())
        .setTerm(status.term())
        .setCommitIndex(status.commitIndex())
        .setAppliedIndex(status.appliedIndex())
        .setLeaderCommitIndex(status.leaderCommitIndex())
        .setLeaderCommitAgeMillis(status.leaderCommitAge().toMillis())
        .setRevision(status.appliedRevision())
        .setCompactRevision(replica.compactRevision())
        .setDbSize(status.dbSize())
        .setDbSizeInUse(status.dbSizeInUse())
        .setQuotaBytes(quotaBytes)
        .setRejectedWriteBytes(rejectedCost.getAsLong())
        .setIsLearner(status.isLearner())
        .setWatchers(watcherStats(status))
        .addAllClients(clientUsage.get())
        .setVersion(TidemarkVersion.TIDEMARK)
        .setFeatureLevel(replica.clusterVersion().level().number())
        .setMinFeatureLevel(SupportedLevels.OF_PROCESS.min().number())
        .setMaxFeatureLevel(SupportedLevels.OF_PROCESS.max().number())
        .build();
  }

  private WatcherStats watcherStats(RaftStatus status) {
    WatchStats gauges = watchableStore.stats();
    return WatcherStats.newBuilder()
        .setStreams(gauges.streams())
        .setSynced(gauges.synced())
        .setUnsynced(gauges.unsynced())
        .setVictims(gauges.victims())
        .setQueuedBytes(gauges.queuedBytes())
        .setPendingEvents(gauges.pendingEvents())
        .setEvents(gauges.events())
        .setDispatchedRevision(status.dispatchedRevision())
        .build();
  }

  private static WatcherList toProto(WatcherListing listing) {
    WatcherList.Builder list = WatcherList.newBuilder().setCount(listing.count());
    for (WatcherListing.Entry watcher : listing.slowest()) {
      ByteString key = watcher.range().key();
      ByteString end = watcher.range().rangeEnd();
      list.addSlowestBuilder()
          .setWatchId(watcher.watchId())
          .setClient(watcher.owner())
          .setUser(watcher.user())
          .setKey(key.substring(0, Math.min(key.size(), MAX_LISTED_KEY_BYTES)))
          .setRangeEnd(end.substring(0, Math.min(end.size(), MAX_LISTED_KEY_BYTES)))
          .setRangeTruncated(Math.max(key.size(), end.size()) > MAX_LISTED_KEY_BYTES)
          .setState(watcher.state().name().toLowerCase(Locale.ROOT))
          .setNextRevision(watcher.nextRevision())
          .setPendingEvents(watcher.pendingEvents());
    }
    return list.build();
  }

  /**
   * Returns the status of every member, in member table order. A member that does not respond
   * within one second is listed without statistics. The future never completes exceptionally.
   */
  public CompletableFuture<List<MemberView>> clusterStatus() {
    return memberViews(PeerStatusRequest.getDefaultInstance());
  }

  /**
   * Returns whether anonymous clients must be treated as untrusted. Until it serves, a member that
   * has crashed may not have applied the entry that enables authentication again.
   */
  public boolean mayRequireAuthentication() {
    return replica.authStore().state().isEnabled()
        || (servingSinceNanos.isEmpty() && membership.wasAuthenticationEnabled());
  }

  /**
   * Returns the ID, name and kind of every member, with an empty status if the last probes reached
   * it. Calls no other member.
   */
  public List<MemberView> clusterOutline() {
    List<MemberView> views = new ArrayList<>();
    for (Member member : membership.recordedMembers()) {
      MemberView.Builder view = MemberView.newBuilder();
      view.getMemberBuilder()
          .setID(member.getID())
          .setName(member.getName())
          .setIsLearner(member.getIsLearner());
      if (member.getID() == config.memberId() || prober.isActive(member.getID())) {
        view.setStatus(MemberStatus.getDefaultInstance());
      }
      views.add(view.build());
    }
    return views;
  }

  /** Like {@link #clusterStatus}, but each member also lists the watchers that overlap a range. */
  public CompletableFuture<List<MemberView>> clusterWatchers(KeyRange range) {
    WatcherQuery.Builder query =
        WatcherQuery.newBuilder().setKey(range.key()).setRangeEnd(range.rangeEnd());
    return memberViews(PeerStatusRequest.newBuilder().setWatchers(query).build());
  }

  private CompletableFuture<List<MemberView>> memberViews(PeerStatusRequest request) {
    List<CompletableFuture<MemberView>> views =
        membership.members().stream().map(member -> memberView(member, request)).toList();
    return CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> views.stream().map(CompletableFuture::join).toList());
  }

  private CompletableFuture<MemberView> memberView(Member member, PeerStatusRequest request) {
    MemberView.Builder view =
        MemberView.newBuilder()
            .setMember(member)
            .setIsReadReplica(membership.readReplicas().contains(member.getID()));
    if (member.getID() == config.memberId()) {
      return localStats(request).thenApply(stats -> view.setStatus(stats).build());
    }
    long startNanos = System.nanoTime();
    return rpc.memberStats(PeerIds.of(member.getID()), request, RPC_TIMEOUT_NANOS)
        .handle((stats, failure) ->
            failure != null || stats.getMemberId() != member.getID()
                ? view.build()
                : view.setStatus(stats).setRoundTripMicros(microsSince(startNanos)).build());
  }

  private static long microsSince(long nanos) {
    return Math.max(1, TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - nanos));
  }
}
