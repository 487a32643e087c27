package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Decides, from what its peers report, which timeline a member is on and whether it may run.
 * Immutable; performs no I/O. See ADR 9.
 *
 * @param clusterId the cluster ID of the local member
 * @param memberId the ID of the local member
 * @param directory the identity of its data directory
 */
record TimelineRules(long clusterId, long memberId, DirectoryIdentity directory) {
  private static final String REMEDY =
      "; nothing was changed. Attach the right volume, or move the data directory aside, remove the"
          + " member and add it again with an empty one (--autopilot does both by itself). If this"
          + " directory has the data to keep, stop the other members and recover from it with"
          + " --force-new-cluster";

  /** Returns the rules for the member that a data directory records. */
  static TimelineRules of(MemberMetadata metadata) {
    return new TimelineRules(
        metadata.fields().getClusterId(), metadata.fields().getMemberId(), metadata.directory());
  }

  /** Returns whether the timeline of an initial member can still change. */
  boolean isBootstrapping(LongSupplier term) {
    // A restored member starts in the term of its store, and its first election is in the next.
    long startTerm = directory.origin() == 0 ? 0 : RestoredDataDir.RESTORED_POSITION.term();
    return !directory.hasTimeline() || term.getAsLong() <= startTerm;
  }

  /**
   * Evaluates the peers of a running member that has no leader.
   *
   * @param views the other voters that respond; each was asked about the local member
   * @param size the number of voters
   * @param bootstrapping whether the member is an initial one, and has no timeline or has seen no
   *     election
   */
  StartupDecision evaluate(
      List<PeerView> views,
      int size,
      boolean bootstrapping,
      boolean autopilot,
      Supplier<String> newTimeline) {
    return bootstrapping && (!directory.hasTimeline() || isOutvoted(views, size))
        ? agree(views, size, autopilot && directory.origin() == 0, newTimeline)
        : checkMajority(views, size).map(StartupDecision::refuse).orElse(StartupDecision.RESUME);
  }

  /**
   * Chooses the timeline of an initial member that has never voted or followed a leader.
   *
   * @param views the other initial members that respond; each was asked about the local member
   * @param size the number of initial members
   * @param strict whether the member has an empty directory and can join under a new ID instead. It
   *     then needs all initial members to begin a timeline, and never enters one that has begun
   *     without it.
   */
  StartupDecision agree(
      List<PeerView> views, int size, boolean strict, Supplier<String> newTimeline) {
    boolean restored = directory.origin() != 0;

    // An empty member can receive a restored store as a snapshot, but two stores cannot be merged.
    List<PeerView> compatible =
        views.stream()
            .filter(view -> view.response().getClusterId() == clusterId)
            .filter(view -> !restored || view.directory().origin() == directory.origin())
            .toList();
    List<PeerView> own =
        largestOtherTimeline(compatible.stream().filter(this::beganWithThisDirectory).toList());
    List<PeerView> largest = largestOtherTimeline(compatible);
    if (!largest.isEmpty()) {
      // Unless a timeline has a majority already, help one that began with this directory to get
      // it.
      return enter(own.isEmpty() || 2 * largest.size() > size ? largest : own, size, strict);
    }
    Optional<String> error = checkMajority(views, size);
    if (error.isPresent()) {
      return StartupDecision.refuse(error.get());
    }
    Optional<PeerView> other = findOtherMajority(views, size);
    if (restored && other.isPresent()) {
      // The others may be restored next, as when a playbook handles one host after another.
      return StartupDecision.await(
          ("member %x was restored from a backup, but the other members run as cluster %x on timeline"
                  + " %s. Restore the same file on them, with the same --bump-revision. If they have the"
                  + " data to keep, stop this member and move its data directory aside")
              .formatted(memberId, other.get().response().getClusterId(), other.get().timeline()));
    }
    if (compatible.stream().anyMatch(view -> view.directory().origin() != directory.origin())) {
      return StartupDecision.await(
          "other members were restored from a backup; restore the same one on a majority");
    }
    if (compatible.size() + 1 < (strict ? size : size / 2 + 1)) {
      return StartupDecision.await(
          compatible.size() == views.size()
              ? "too few of the initial members are running"
              : "other members have another --initial-cluster or --initial-cluster-token, or were"
                  + " not restored from the same backup");
    }
    Map<Long, Long> directories = new TreeMap<>(Map.of(memberId, directory.id()));
    compatible.forEach(view -> directories.put(view.peer().id(), view.directory().id()));
    return directories.keySet().stream().allMatch(id -> id >= memberId)
        ? StartupDecision.bootstrap(directory.onNewTimeline(newTimeline.get(), directories))
        : StartupDecision.await("another initial member is about to bootstrap the cluster");
  }

  /**
   * Returns whether an initial member that has seen no election may call {@link #agree} again. Two
   * members that do not see each other can each begin a timeline. One that cannot get a majority
   * has elected no leader.
   */
  private boolean isOutvoted(List<PeerView> views, int size) {
    long elsewhere =
        views.stream()
            .filter(view ->
                view.directory().hasTimeline()
                    ? isOnOtherTimeline(view)
                    : !directory.initialDirectories().containsKey(view.peer().id()))
            .count();
    return 2 * (size - elsewhere) <= size;
  }

  /** Checks that no other directory has voted or acknowledged entries under the local member ID. */
  private StartupDecision enter(List<PeerView> members, int size, boolean strict) {
    DirectoryIdentity cluster = members.get(0).directory();
    if (beganWithThisDirectory(members.get(0))) {
      return StartupDecision.bootstrap(directory.onTimelineOf(cluster));
    }
    List<DescribeClusterResponse> responses = members.stream().map(PeerView::response).toList();
    if (responses.stream().anyMatch(DescribeClusterResponse::getRemoved)) {
      return StartupDecision.refuse(
          ("member %x has been permanently removed from the cluster; to add it again, run"
                  + " member add, and start it with the settings that this command prints")
              .formatted(memberId));
    }
    boolean published =
        responses.stream()
            .flatMap(response -> response.getMembersList().stream())
            .anyMatch(member -> member.getID() == memberId && !member.getName().isEmpty());
    List<Long> admitted =
        members.stream().map(view -> view.directory().directoryOf(memberId)).toList();
    if (strict || published || admitted.stream().anyMatch(id -> id != 0 && id != directory.id())) {
      return StartupDecision.refuse(alreadyBootstrapped(memberId));
    }
    // Each member admits one directory, so no two get a majority.
    long admissions = Collections.frequency(admitted, directory.id());
    long voters = responses.stream().mapToLong(TimelineRules::countVoters).max().orElse(0);
    return 2 * admissions > (voters == 0 ? size : voters)
        ? StartupDecision.bootstrap(directory.onTimelineOf(cluster))
        : StartupDecision.await(
            "only a majority of the other members can tell whether this member has run before;"
                + " start them, or recover from the loss of quorum");
  }

  private static long countVoters(DescribeClusterResponse response) {
    return response.getMembersList().stream().filter(member -> !member.getIsLearner()).count();
  }

  /**
   * Returns the identity to store before responding to a request for admission, or empty if nothing
   * changes.
   *
   * @param initialMembers the only members that can be admitted
   */
  Optional<DirectoryIdentity> admit(DescribeClusterRequest request, List<PeerInfo> initialMembers) {
    long member = request.getMemberId();
    // A member that was restored from the wrong backup may try again with the right one.
    long origin = request.getAdmission().getOrigin();
    return directory.hasTimeline()
            && request.getAdmission().getClusterId() == clusterId
            && (origin == 0 || origin == directory.origin())
            && directory.directoryOf(member) == 0
            && initialMembers.stream().anyMatch(initial -> initial.id() == member)
        ? Optional.of(directory.admitting(member, request.getAdmission().getDirectoryId()))
        : Optional.empty();
  }

  /** Returns a probe, which asks for admission while the member's timeline can still change. */
  DescribeClusterRequest.Builder newProbe(boolean bootstrapping) {
    DescribeClusterRequest.Builder request =
        DescribeClusterRequest.newBuilder().setMemberId(memberId);
    return bootstrapping
        ? request.setAdmission(
            DescribeClusterRequest.Admission.newBuilder()
                .setClusterId(clusterId)
                .setDirectoryId(directory.id())
                .setOrigin(directory.origin()))
        : request;
  }

  /** Returns the error for a member that has lost its data directory; it begins like etcd's. */
  static String alreadyBootstrapped(long memberId) {
    return ("member %x has already been bootstrapped; its data directory is empty or was"
            + " replaced, so remove the member and add it again with an empty one. If the cluster"
            + " has lost its quorum, first recover it from a member that has its data")
        .formatted(memberId);
  }

  /**
   * Returns the error if the local member has a timeline and a majority of the members are on one
   * other, so that it would wait for a leader forever.
   *
   * @param size the number of members, including the local one
   */
  Optional<String> checkMajority(List<PeerView> views, int size) {
    return findOtherMajority(views, size)
        .filter(other -> directory.hasTimeline())
        .map(other ->
            mismatch(
                "the other members belong", other.response().getClusterId(), other.timeline()));
  }

  /** Returns a peer on the other timeline that has a majority, if there is one. */
  private Optional<PeerView> findOtherMajority(List<PeerView> views, int size) {
    List<PeerView> others =
        largestOtherTimeline(views.stream().filter(this::canOutnumber).toList());
    // Half of the members are enough if their cluster works without this one.
    int votes =
        2 * others.size()
            + (others.stream().anyMatch(view -> view.response().getHasLeader()) ? 1 : 0);
    return votes > size ? Optional.of(others.get(0)) : Optional.empty();
  }

  /**
   * A cluster that was forced from the local one stops it only by a fence, however large it has
   * grown. Members that the local cluster has fenced stop themselves once they reach it.
   */
  private boolean canOutnumber(PeerView view) {
    return !view.directory().ancestors().containsKey(directory.timeline())
        && directory.ancestors().getOrDefault(view.timeline(), DirectoryIdentity.NO_FENCE)
            == DirectoryIdentity.NO_FENCE;
  }

  /**
   * Returns the error if a caller shows that a single-member cluster was bootstrapped by a member
   * that lost its data: a cluster with the same flags has a leader, and counts on this peer URL. A
   * restore or {@code --force-new-cluster} supersedes such a cluster on purpose, and a caller that
   * was forced from the local timeline shows no loss.
   */
  Optional<String> checkCallerOfSoleVoter(
      DescribeClusterRequest.Caller caller, List<String> localPeerUrls) {
    boolean superseded =
        directory.origin() == 0
            && directory.ancestors().isEmpty()
            && !caller.getFirstAncestor().equals(directory.timeline())
            && caller.getHasLeader()
            && caller.getClusterId() == clusterId
            && !caller.getTimeline().equals(directory.timeline())
            && caller.getRecipientUrlsList().stream().anyMatch(localPeerUrls::contains);
    return superseded
        ? Optional.of(
            mismatch("its peer URL also belongs", caller.getClusterId(), caller.getTimeline()))
        : Optional.empty();
  }

  /** Returns whether a peer is on the same timeline. */
  boolean isOnSameTimeline(PeerView view) {
    return directory.hasTimeline() && view.timeline().equals(directory.timeline());
  }

  private String mismatch(String others, long otherClusterId, String otherTimeline) {
    return ("the data directory of member %x belongs to cluster %x on timeline %s, but %s to cluster"
            + " %x on timeline %s%s")
        .formatted(
            memberId,
            clusterId,
            directory.timeline(),
            others,
            otherClusterId,
            otherTimeline,
            REMEDY);
  }

  /** Returns whether the timeline of a peer began with the local directory. */
  boolean beganWithThisDirectory(PeerView view) {
    return view.response().getClusterId() == clusterId
        && Objects.equals(view.directory().initialDirectories().get(memberId), directory.id());
  }

  private boolean isOnOtherTimeline(PeerView view) {
    return view.directory().hasTimeline() && !view.timeline().equals(directory.timeline());
  }

  /** Returns the peers on the other timeline that has the most. All members break ties alike. */
  private List<PeerView> largestOtherTimeline(List<PeerView> views) {
    return views.stream()
        .filter(this::isOnOtherTimeline)
        .collect(Collectors.groupingBy(PeerView::timeline))
        .values()
        .stream()
        .max(
            Comparator.<List<PeerView>>comparingInt(List::size)
                .thenComparing(group -> group.get(0).timeline()))
        .orElse(List.of());
  }
}
