package io.tidemark.member.membership;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.statemachine.cluster.ClusterMembers;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the last applied member table, and derives the peers' addresses from it. Stops this member
 * after its removal.
 *
 * <p>The table is loaded on the apply thread. All other methods may be called from any thread.
 */
public final class MembershipManager implements ClusterAdmin {
  /** The time for the last responses of a removed member to reach their clients, as in etcd. */
  private static final Duration SHUTDOWN_DELAY = Duration.ofSeconds(1);

  /** An ordinary election ends sooner. */
  private static final int CHECKS_PER_WARNING = 5;

  private final RaftMemberConfig config;
  private final LocalReplica replica;
  private final ReplicatedLog raft;
  private final MemberRpc rpc;
  private final MemberExecutors executors;
  private final PeerHealthTracker health;
  private final MetadataFile metadata;
  private final Runnable onRemoved;
  private final MembershipLogger log;
  private final Set<Long> slowVoters = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean removed = new AtomicBoolean();
  private volatile ClusterMembers table = new ClusterMembers(List.of(), Set.of(), Set.of());
  private int changePendingChecks;
  private volatile List<PeerInfo> peers;
  private volatile List<Long> peerIds = List.of();

  /**
   * This member's learner flag from the table, or null until the table lists this member. Cached
   * because every RPC checks it.
   */
  private volatile @Nullable Boolean learner;

  /**
   * Creates the manager and loads the member table.
   *
   * @param onRemoved called once, on the timer thread, when this member has been removed
   */
  public MembershipManager(
      RaftMemberConfig config,
      LocalReplica replica,
      ReplicatedLog raft,
      MemberRpc rpc,
      MemberExecutors executors,
      MetadataFile metadata,
      Runnable onRemoved) {
    this.config = config;
    this.replica = replica;
    this.raft = raft;
    this.rpc = rpc;
    this.executors = executors;
    this.metadata = metadata;
    this.onRemoved = onRemoved;
    this.health = new PeerHealthTracker(raft.group(), config.electionTimeout(), System::nanoTime);
    this.peers = metadata.get().members();
    this.log = new MembershipLogger(config.clusterId(), config.memberId());
    config.initialMembers().forEach(this::putAddress);
    load();
    log.logRecovered(members());
    propagate();
  }

  /**
   * Reloads the member table. Called on the apply thread after a possible change, before any waiter
   * is notified of it.
   */
  public void reload() {
    List<Member> before = members();
    load();
    log.logChanges(before, members());
  }

  private void load() {
    try (ReadView view = replica.view()) {
      table = ClusterMembers.load(view);
    }
    raft.group().setReadReplicas(table.readReplicas());
    Map<String, String> names = new HashMap<>();
    if (!isLoaded()) {
      config.initialMembers().forEach(peer -> names.put(PeerIds.of(peer.id()), peer.name()));
    }
    members().forEach(member -> names.put(PeerIds.of(member.getID()), member.getName()));
    raft.addressBook().setNames(names);
    Stream<Long> ids =
        isLoaded() ? members().stream().map(Member::getID) : peers.stream().map(PeerInfo::id);
    peerIds = ids.filter(id -> id != config.memberId()).toList();
    slowVoters.retainAll(peerIds);
    table.find(config.memberId()).ifPresent(self -> learner = self.getIsLearner());
  }

  /**
   * Propagates the loaded table to the metadata record and the address book, records the feature
   * level, and starts the shutdown if this member was removed. Called on the apply thread; may
   * block on disk I/O.
   */
  public void propagate() {
    boolean selfRemoved = hasRemoved(config.memberId());
    if (selfRemoved) {
      onRemoved();
    }
    FeatureLevel level = replica.clusterVersion().level();
    long index = replica.applied().index();
    try {
      // `kubeadm reset` deletes the data directory as soon as any member confirms the removal. A
      // new file would make that fail, and a write that comes after it would be a fatal error.
      metadata.update(
          stored -> (selfRemoved ? stored : stored.withMembers(index, members())).withLevel(level));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<PeerInfo> recorded = metadata.get().members();
    recorded.forEach(this::putAddress);
    peers = recorded;
  }

  /**
   * Records durably that authentication is enabled, if it is. Called on the apply thread, and
   * blocks on disk I/O the first time.
   */
  public void recordAuthentication() {
    if (replica.authStore().state().isEnabled() && !wasAuthenticationEnabled()) {
      try {
        metadata.update(MemberMetadata::withAuthEnabled);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns whether authentication was ever enabled, even if a crash has undone that for now. */
  public boolean wasAuthenticationEnabled() {
    return metadata.get().fields().getAuthWasEnabled();
  }

  private void putAddress(PeerInfo peer) {
    // An operator may update the URLs of all members first, and then restart them one by one.
    synchronized (metadata) {
      Set<URI> urls = new LinkedHashSet<>(metadata.get().previousUrls(peer.id()));
      urls.addAll(peer.peerUrls());
      raft.addressBook().put(PeerIds.of(peer.id()), List.copyOf(urls));
    }
  }

  /** Returns whether a member's peer URLs were updated, and the previous ones are still dialed. */
  public boolean hasPreviousUrls(long id) {
    return !metadata.get().previousUrls(id).isEmpty();
  }

  /** Stops dialing the previous URLs of a member that has responded at a new one. Blocks. */
  public void onNewUrlResponded(PeerInfo peer) throws IOException {
    synchronized (metadata) {
      metadata.update(stored -> stored.withoutPreviousUrls(peer));
      metadata.get().members().forEach(this::putAddress);
    }
  }

  /**
   * Returns the member table with the changes that are in the log but not applied, if there is no
   * leader to commit them. The election may need a voter that they add, so this also records its
   * address. May block on disk I/O.
   */
  private ClusterMembers loadUnappliedChanges() {
    List<ByteString> changes =
        raft.leadership().leader() == null ? raft.group().unappliedChanges() : List.of();
    ClusterMembers latest =
        isLoaded() || changes.isEmpty()
            ? table
            : new ClusterMembers(config.initialCluster().initialMembers(), Set.of(), Set.of());
    for (ByteString entry : changes) {
      Command change = MemberChangeHandler.decode(entry);
      // No election needs a new learner, which must not join because of an entry that may be lost.
      boolean premature =
          change.toMessage().getMemberAdd().getMember().getIsLearner()
              && peers.stream().noneMatch(peer -> peer.id() == MemberChanges.memberId(change));
      if (!premature && latest.validate(change).isEmpty()) {
        latest = latest.after(change);
      }
    }
    if (!changes.isEmpty()) {
      MemberMetadata.toPeers(latest.members()).stream()
          .filter(peer -> !raft.addressBook().contains(PeerIds.of(peer.id())))
          .forEach(this::putAddress);
    }
    return latest;
  }

  /**
   * Logs why there is no leader, if the voters are not those in the list. Confined to the prober.
   */
  public void checkUnappliedChanges() {
    Set<Long> voters = LocalReplica.confState(loadUnappliedChanges().members()).voters();
    if (voters.equals(LocalReplica.confState(members()).voters())) {
      changePendingChecks = 0;
    } else if (++changePendingChecks % CHECKS_PER_WARNING == 0) {
      log.logPendingVoters(voters);
    }
  }

  @Override
  public List<Member> withPendingVoters(List<Member> applied) {
    Map<Long, Member> listed = new TreeMap<>(Long::compareUnsigned);
    applied.forEach(member -> listed.put(member.getID(), member));
    ClusterMembers before = table;
    for (Member member : loadUnappliedChanges().members()) {
      if (!member.getIsLearner()
          && before.find(member.getID()).map(Member::getIsLearner).orElse(true)) {
        listed.put(member.getID(), member);
      }
    }
    return List.copyOf(listed.values());
  }

  ClusterMembers table() {
    return table;
  }

  /** See {@link PeerHealthTracker#isStable}. */
  boolean isStable(long id) {
    return health.isStable(id);
  }

  /** Returns the IDs of the members that have started at least once, including this one. */
  public List<Long> startedMemberIds() {
    return members().stream()
        .filter(member -> !member.getName().isEmpty())
        .map(Member::getID)
        .toList();
  }

  @Override
  public List<Member> members() {
    return table.members();
  }

  public Set<Long> readReplicas() {
    return table.readReplicas();
  }

  public List<Member> membersExceptReadReplicas() {
    return members().stream().filter(member -> !readReplicas().contains(member.getID())).toList();
  }

  public boolean isLoaded() {
    return !members().isEmpty();
  }

  public boolean isRemoved() {
    return removed.get();
  }

  /** Stops this member soon, because it or a peer on the same timeline has applied its removal. */
  public void onRemoved() {
    if (removed.compareAndSet(false, true)) {
      executors.schedule(SHUTDOWN_DELAY, onRemoved);
    }
  }

  @Override
  public boolean isLearner() {
    return Objects.requireNonNullElse(learner, false);
  }

  @Override
  public CompletableFuture<Void> awaitOtherVoters() {
    DescribeClusterRequest barrier =
        DescribeClusterRequest.newBuilder().setLinearizable(true).build();
    List<CompletableFuture<?>> awaited = new ArrayList<>();
    for (PeerInfo voter : voters()) {
      long id = voter.id();
      if (id != config.memberId()) {
        CompletableFuture<?> passed =
            rpc.describe(PeerIds.of(id), barrier, config.electionTimeout().toNanos() / 4)
                .handle((response, failure) ->
                    failure == null ? slowVoters.remove(id) : slowVoters.add(id));
        if (!slowVoters.contains(id)) {
          awaited.add(passed);
        }
      }
    }
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId) {
    return transferLeadership(targetId, config.requestTimeout());
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferLeadership(
      long targetId, Duration timeout) {
    return raft.leadership().transferTo(targetId, timeout);
  }

  /**
   * Returns this member's current view of the cluster, including the removal status of member
   * {@code id}.
   *
   * @param active whether that member has recently exchanged a probe with this one
   */
  public DescribeClusterResponse describe(long id, boolean active) {
    FeatureLevel level = replica.clusterVersion().level();
    List<Member> members = loadUnappliedChanges().members();
    try (ReadView view = replica.view()) {
      return DescribeClusterResponse.newBuilder()
          .setClusterId(config.clusterId())
          .setMemberId(config.memberId())
          .setDirectory(metadata.get().fields().getDirectory())
          .addAllPeerUrls(
              peers().stream()
                  .filter(peer -> peer.id() == config.memberId())
                  .flatMap(peer -> peer.urlStrings().stream())
                  .toList())
          .setArchive(metadata.get().fields().getArchive())
          .setMemberActive(active)
          .setHasLeader(raft.leadership().leader() != null)
          .setRemoved(MemberTable.isRemoved(view, id))
          .addAllMembers(members)
          .addAllInitialMembers(
              view.applied().index() < 0 && !members.isEmpty()
                  ? config.initialCluster().initialMembers()
                  : MemberTable.initialMembers(view))
          .setFeatureLevel(level.number())
          .setFeatureLevelRelease(level.release())
          .build();
    }
  }

  /** Returns whether a member has been removed, after which its Raft messages are rejected. */
  public boolean hasRemoved(long id) {
    return table.removedIds().contains(id);
  }

  /** Records outages, for which Ratis has no events. Called on the timer thread. */
  public void sample() {
    health.sample(peerIds, raft.leadership().leader() != null);
  }

  /**
   * Returns the IDs of the other members, from the metadata record until the member table has been
   * loaded.
   */
  public List<Long> peerIds() {
    return peerIds;
  }

  /**
   * Returns the members without their client URLs. After a crash, the table may still lack them.
   */
  public List<Member> recordedMembers() {
    return metadata.get().memberList();
  }

  /** Returns the members with their peer URLs, including this one. */
  public List<PeerInfo> peers() {
    return peers;
  }

  /** Returns those of the {@link #peers} that are not known to be learners. */
  public List<PeerInfo> voters() {
    List<Long> learners =
        members().stream().filter(Member::getIsLearner).map(Member::getID).toList();
    return peers().stream().filter(peer -> !learners.contains(peer.id())).toList();
  }

  /** Returns whether this member votes, according to the member table or the initial cluster. */
  public boolean isVoter() {
    Boolean fromTable = learner;
    return !isRemoved() && (fromTable == null ? config.isInitialMember() : !fromTable);
  }
}
