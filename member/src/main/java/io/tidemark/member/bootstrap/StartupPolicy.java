package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.clusterconfig.types.PeerUrlMatcher;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the metadata record, the flags and the peers' responses whether a member bootstraps
 * a cluster, joins one, resumes, forces a new one, waits or refuses to run. {@link #decide} is a
 * pure function: randomness and name resolution are passed in. See ADR 9.
 *
 * <p>Compare etcd's {@code bootstrapCluster} and {@code isMemberBootstrapped}.
 *
 * @param flags the configuration from the flags; its IDs are computed as for a new cluster
 * @param force whether {@code --force-new-cluster} is set
 * @param newTimeline draws the ID of a timeline
 * @param urlMatcher creates the comparison of peer URLs for a join
 */
record StartupPolicy(
    RaftMemberConfig flags,
    StartupMode mode,
    boolean force,
    Supplier<String> newTimeline,
    Supplier<PeerUrlMatcher> urlMatcher) {
  /** Covers a restart of the other members, and DNS records that appear after the pod does. */
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);

  /**
   * A member that lists no other cannot ask whether it has run before. After a power failure, the
   * members that have joined it need about this long to boot and call it.
   */
  private static final Duration SOLE_MEMBER_DELAY = Duration.ofMinutes(1);

  private static final String ALL_EMPTY =
      "no listed member has data, but this member must join an existing cluster. Attach the"
          + " members' volumes. If they are lost: to restore a backup, set --restore-url with"
          + " --initial-cluster-state=new (Helm: restore.url); to start an empty cluster, set only"
          + " --initial-cluster-state=new (Helm: bootstrap)";

  /**
   * What a member knows once it has opened its store and its log.
   *
   * @param voters the voting members, which may include the local one
   * @param isRemoved tests whether a member ID has been removed from the member table
   * @param bootstrapping whether the member is an initial one, and has no timeline or has seen no
   *     election
   * @param stranded whether it has no leader, and every peer has responded or failed once
   * @param upToDate whether its member table is known to be current
   */
  record RaftState(
      List<PeerInfo> voters,
      LongPredicate isRemoved,
      boolean bootstrapping,
      boolean stranded,
      boolean upToDate) {}

  StartupPolicy(RaftMemberConfig flags, StartupMode mode, boolean force) {
    this(
        flags,
        mode,
        force,
        DirectoryIdentity::newTimeline,
        () -> new PeerUrlMatcher(PeerUrlMatcher.FIRST_START_TIMEOUT));
  }

  /**
   * Returns what the member does next.
   *
   * @param raft null until the member has opened its directory
   */
  StartupDecision decide(MemberMetadata metadata, PeerResponses peers, @Nullable RaftState raft) {
    if (raft != null) {
      return checkRunningMember(metadata, peers.views(), raft);
    }
    // As in etcd, an ordinary restart asks no peer.
    if (metadata.hasMember() && !force && (!hasAutopilot() || metadata.timeline().isEmpty())) {
      return resume(metadata);
    }
    if (peers.rounds() == 0) {
      return StartupDecision.await("");
    }
    if (metadata.hasMember()) {
      return force ? forceNewCluster(metadata, peers) : restartWithAutopilot(metadata, peers);
    }
    if (hasAutopilot()) {
      return startWithAutopilot(metadata.directory(), peers);
    }
    return mode.joins()
        ? joinExistingCluster(metadata.directory(), peers)
        : bootstrapNewCluster(metadata.directory(), peers.views());
  }

  boolean hasAutopilot() {
    return flags.backgroundTasks().autopilot() != null;
  }

  /** Returns the other members of {@code --initial-cluster}, with the IDs that the flags give. */
  List<PeerInfo> listedPeers() {
    return flags.initialMembers().stream().filter(m -> !m.name().equals(flags.name())).toList();
  }

  /**
   * Refuses if a peer reports that this member was removed or has started before: its log and its
   * votes would then be lost. The member agrees on the timeline once it runs, because its peers
   * cannot see it before.
   */
  private StartupDecision bootstrapNewCluster(DirectoryIdentity directory, List<PeerView> views) {
    StartupDecision agreed =
        rulesOfFlags(directory).agree(views, flags.initialMembers().size(), false, newTimeline);
    return agreed.action() == StartupDecision.Action.REFUSE
        ? agreed
        : StartupDecision.bootstrap(directory);
  }

  /** Looks for the member that an operator has added with the local peer URLs. */
  private StartupDecision joinExistingCluster(DirectoryIdentity directory, PeerResponses peers) {
    // The flags may spell a peer's URL differently, and do not give its ID, so any responder
    // counts.
    List<PeerView> members = new ArrayList<>();
    peers.responses().forEach((peer, response) -> members.add(new PeerView(peer, response)));
    members.removeIf(view -> view.response().getMemberId() == 0 || view.timeline().isEmpty());
    if (!members.isEmpty()) {
      return checkFeatureLevel(members)
          .orElseGet(
              () -> new InitialClusterValidator(flags, urlMatcher.get()).join(directory, members));
    }
    if (peers.failures().isEmpty() || peers.elapsed().compareTo(JOIN_TIMEOUT) > 0) {
      return StartupDecision.refuse(
          "cannot fetch cluster info from peer urls: could not retrieve cluster information from"
              + " the given URLs: "
              + (peers.failures().isEmpty()
                  ? "--initial-cluster lists no other member"
                  : peers.failures()));
    }
    return StartupDecision.await(peers.failures().toString());
  }

  /**
   * A member with an empty directory cannot know whether it has run before, so it keeps its ID from
   * {@code --initial-cluster} only on a timeline that began with this very directory. It then
   * cannot have forgotten a vote or an acknowledged entry. In every other case it asks the leader
   * to add it under a new ID (see {@code JoinCoordinator}).
   */
  private StartupDecision startWithAutopilot(DirectoryIdentity directory, PeerResponses peers) {
    TimelineRules rules = rulesOfFlags(directory);
    // The members of a cluster that has grown may not be listed, but they call a member that they
    // lost.
    List<PeerView> members = peers.views().stream().filter(v -> !v.timeline().isEmpty()).toList();
    for (PeerView member : members) {
      if (rules.beganWithThisDirectory(member)) {
        return StartupDecision.bootstrap(directory.onTimelineOf(member.directory()));
      }
    }
    if (members.stream().map(PeerView::timeline).distinct().count() > 1) {
      return StartupDecision.await(
          "the members belong to different clusters; stop those of the wrong one");
    }
    if (!members.isEmpty()) {
      return checkFeatureLevel(members)
          .orElseGet(() -> joinUnderNewId(directory, peers.subject(), members));
    }
    List<PeerInfo> listed = listedPeers();
    List<PeerView> initial = peers.views().stream().filter(v -> listed.contains(v.peer())).toList();
    if (initial.size() < listed.size()) {
      return StartupDecision.await(
          "these members do not respond, and may have data: " + peers.failures());
    }
    if (mode.joins()) {
      return StartupDecision.await(ALL_EMPTY);
    }
    AutopilotConfig autopilot = flags.backgroundTasks().autopilot();
    boolean alone = listed.isEmpty() && autopilot != null && !autopilot.stateGiven();
    if (peers.elapsed().compareTo(alone ? SOLE_MEMBER_DELAY : flags.silenceTimeout()) <= 0) {
      return StartupDecision.await(
          alone
              ? "--initial-cluster lists no other member, so this member waits a minute for calls"
                  + " from a cluster that it belonged to; set --initial-cluster-state=new to skip"
                  + " that"
              : "listening for calls from a cluster that counts on this peer URL");
    }
    return rules.agree(initial, listed.size() + 1, true, newTimeline);
  }

  private static StartupDecision joinUnderNewId(
      DirectoryIdentity directory, long newId, List<PeerView> members) {
    if (members.stream().anyMatch(view -> view.response().getRemoved())) {
      return StartupDecision.REJOIN;
    }
    return members.stream()
        .filter(view -> view.response().getMembersList().stream().anyMatch(m -> m.getID() == newId))
        .findFirst()
        .map(view -> StartupDecision.join(directory, newId, view))
        .orElse(
            StartupDecision.askToJoin(
                members,
                "the cluster has no leader; a majority of its members must run with their data"));
  }

  /** Refuses if this build does not support the highest feature level that a member has applied. */
  private static Optional<StartupDecision> checkFeatureLevel(List<PeerView> members) {
    return members.stream()
        .map(PeerView::response)
        .filter(response -> response.getFeatureLevel() > 0) // 0 until it has opened its store
        .max(Comparator.comparing(DescribeClusterResponse::getFeatureLevel))
        .flatMap(newest ->
            MemberMetadata.checkLevel(
                "join cluster " + Long.toHexString(newest.getClusterId()),
                newest.getFeatureLevel(),
                newest.getFeatureLevelRelease()))
        .map(StartupDecision::refuse);
  }

  private StartupDecision resume(MemberMetadata metadata) {
    if (metadata.fields().getForceRequired()) {
      return StartupDecision.refuse(
          ("the data directory %s is in the middle of a recovery, and cannot return to its old"
                  + " cluster; nothing was changed. Start the member once with --force-new-cluster,"
                  + " or remove it from its cluster and add it again with an empty directory")
              .formatted(flags.dataDirectory()));
    }
    return metadata.fields().getFenced()
        ? StartupDecision.refuse(fenced(metadata))
        : StartupDecision.RESUME;
  }

  /**
   * A pod whose member was removed must stay out although its container restarts, whereas a later
   * pod with the same volume, and so with another {@code --instance-id}, is meant to join.
   */
  private StartupDecision restartWithAutopilot(MemberMetadata metadata, PeerResponses peers) {
    if (isWorthRetrying(peers) && peers.responses().isEmpty() && !listedPeers().isEmpty()) {
      return StartupDecision.await("no peer responds");
    }
    TimelineRules rules = TimelineRules.of(metadata);
    List<PeerView> views = peers.views();
    List<PeerView> members = views.stream().filter(rules::isOnSameTimeline).toList();
    boolean removed =
        Stream.concat(members.stream(), findFence(metadata, views).stream())
            .anyMatch(view -> view.response().getRemoved());
    if (removed) {
      boolean sameInstance = metadata.withInstanceId(flags.instanceId()).equals(metadata);
      return sameInstance ? resume(metadata) : StartupDecision.REJOIN;
    }
    return rules
        .checkMajority(views, listedPeers().size() + 1)
        .or(() -> checkOwnPeerUrl(metadata, members))
        .map(StartupDecision::refuse)
        .orElse(resume(metadata));
  }

  /**
   * Rejects a copied or misplaced volume, which would vote and lead in the name of the member that
   * has its peer URL. The peers may know of a {@code member update} that the directory lacks.
   */
  private Optional<String> checkOwnPeerUrl(MemberMetadata metadata, List<PeerView> peers) {
    List<PeerInfo> known = new ArrayList<>(metadata.members());
    peers.forEach(peer -> known.addAll(MemberMetadata.toPeers(peer.response().getMembersList())));
    Set<String> registered = new TreeSet<>();
    known.stream()
        .filter(member -> member.id() == metadata.fields().getMemberId())
        .forEach(member -> registered.addAll(member.urlStrings()));
    return metadata.members().size() > 1
            && !registered.isEmpty()
            && Collections.disjoint(registered, flags.initialPeerUrls())
        ? Optional.of(
            ("the data directory belongs to the member with the peer URLs %s, not %s; nothing was"
                    + " changed. Attach the right volume, or run `member update` if the member has"
                    + " moved. To use a copy for another cluster, start it once with"
                    + " --force-new-cluster")
                .formatted(registered, flags.initialPeerUrls()))
        : Optional.empty();
  }

  /** Returns the members to poll next, given the previous round. */
  List<PeerInfo> targets(MemberMetadata metadata, PeerResponses peers) {
    List<PeerInfo> targets = new ArrayList<>(listedPeers());
    if (force && metadata.hasMember()) {
      targets.addAll(forceRules(metadata, peers).knownPeers());
    }
    return targets;
  }

  private ForceRules forceRules(MemberMetadata metadata, PeerResponses peers) {
    return new ForceRules(metadata, flags.initialPeerUrls(), peers.views());
  }

  /**
   * Two forced members never call each other, so this is the only chance to prevent two clusters.
   */
  private StartupDecision forceNewCluster(MemberMetadata metadata, PeerResponses peers) {
    Optional<PeerView> survivor = findFence(metadata, peers.views());
    if (survivor.isPresent()) {
      return StartupDecision.refuse(
          ("--force-new-cluster is refused, because member %s runs a cluster that was already"
                  + " forced from this one; nothing was changed. Add this member to that cluster"
                  + " with an empty data directory, or stop that cluster for good first")
              .formatted(survivor.get().peer().name()));
    }
    if (isWorthRetrying(peers)
        && !peers.responses().keySet().containsAll(targets(metadata, peers))) {
      return StartupDecision.await("not all peers respond");
    }
    return forceRules(metadata, peers)
        .check()
        .map(StartupDecision::refuse)
        .orElse(StartupDecision.FORCE);
  }

  /**
   * The first round of a restart has a short timeout, which a JVM with little CPU time can miss.
   */
  private static boolean isWorthRetrying(PeerResponses peers) {
    return peers.rounds() == 1;
  }

  /**
   * Looks for a fence without the store. The record does not tell whether an unknown member was
   * removed or added later, so that case waits until the running member has decided it.
   */
  private static Optional<PeerView> findFence(MemberMetadata metadata, List<PeerView> views) {
    boolean fenced = metadata.fields().getFenced();
    LongPredicate isRemoved =
        id -> !fenced && metadata.members().stream().noneMatch(member -> member.id() == id);
    return new FenceRules(metadata.directory(), isRemoved).findFence(views, fenced);
  }

  private StartupDecision checkRunningMember(
      MemberMetadata metadata, List<PeerView> views, RaftState raft) {
    // A fence also stops a member with a leader, or the recovered cluster and the old one would
    // both serve.
    Optional<PeerView> survivor =
        new FenceRules(metadata.directory(), raft.isRemoved()).findFence(views, raft.upToDate());
    if (survivor.isPresent()) {
      return StartupDecision.fence(survivor.get(), fenced(metadata));
    }
    if (!raft.stranded()) {
      return StartupDecision.RESUME;
    }
    return TimelineRules.of(metadata)
        .evaluate(
            views.stream().filter(view -> raft.voters().contains(view.peer())).toList(),
            raft.voters().size(),
            raft.bootstrapping(),
            hasAutopilot(),
            newTimeline);
  }

  private String fenced(MemberMetadata metadata) {
    return ("this member has been permanently removed from the cluster, because a member has fenced"
            + " timeline %s with --force-new-cluster. Move the data directory aside, as it may"
            + " have writes that the new cluster lacks, and add the member again with an empty"
            + " one. To return to the old cluster instead, stop the new one for good and run"
            + " `tidemarkctl metadata clear-fence --data-dir=%s`")
        .formatted(metadata.timeline(), flags.dataDirectory());
  }

  private TimelineRules rulesOfFlags(DirectoryIdentity directory) {
    return new TimelineRules(flags.clusterId(), flags.memberId(), directory);
  }
}
