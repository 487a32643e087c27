package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.FenceFile;
import io.tidemark.member.datadir.InstanceFile;
import io.tidemark.member.datadir.MembersFile;
import io.tidemark.member.timeline.FenceRules;
import io.tidemark.member.timeline.PeerView;
import io.tidemark.member.timeline.TimelineRules;
import io.tidemark.raftcore.WrongClusterException;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checks before a member with {@code --autopilot} opens a data directory that has an identity.
 * {@link ForceNewCluster} shares some. A round of requests to the listed members blocks the
 * starting thread.
 */
final class AutopilotRestart {
  private static final Logger LOG = LoggerFactory.getLogger(AutopilotRestart.class);

  /** Delays a restart while a peer is unreachable, so it is short. */
  private static final Duration CLUSTER_CHECK_TIMEOUT = Duration.ofMillis(1500);

  private AutopilotRestart() {}

  /**
   * Asks the listed members about a data directory before it is opened. Sets the directory aside if
   * its member was removed while it ran under another {@code --instance-id}.
   *
   * @param configured the configuration from the flags
   * @param stored the same with the identity in the data directory
   * @return whether the directory is still in place
   * @throws WrongClusterException if the directory belongs to another cluster or another member
   */
  static boolean checkDirectory(
      RaftMemberConfig configured, RaftMemberConfig stored, InitialClusterClient client)
      throws IOException {
    if (!stored.directory().hasTimeline()) {
      return true; // it was just restored, and agrees on a timeline once it runs
    }
    TimelineRules rules = rules(stored);
    List<PeerView> views = askAbout(stored, client, Math.min(1, client.peers().size()));
    boolean removed =
        Stream.concat(
                views.stream().filter(rules::isOnSameTimeline), findFence(stored, views).stream())
            .anyMatch(
                view -> view.response().getRemoved() && !view.response().getInConfiguration());
    if (!removed) {
      Optional<String> error = rules.checkMajority(views, client.peers().size() + 1);
      if (error.isPresent()) {
        throw new WrongClusterException(error.get());
      }
      requireOwnPeerUrl(
          configured, stored, views.stream().filter(rules::isOnSameTimeline).toList());
    } else if (InstanceFile.isNewInstance(stored)) {
      Path member = stored.memberDirectory();
      Path aside = member.resolveSibling("member.removed-" + Long.toHexString(stored.memberId()));
      DurableFiles.move(member, aside);
      LOG.atWarn()
          .addKeyValue("removed-member-id", Long.toHexString(stored.memberId()))
          .addKeyValue("path", aside)
          .log(
              "set the data of a removed member aside; delete it once this member has joined"
                  + " again");
      return false;
    }
    return true;
  }

  /**
   * Rejects a copied or misplaced volume, which would vote and lead in the name of the member that
   * has its peer URL. The peers may know of a {@code member update} that the directory lacks.
   */
  private static void requireOwnPeerUrl(
      RaftMemberConfig configured, RaftMemberConfig stored, List<PeerView> peers)
      throws IOException {
    List<PeerInfo> members =
        MembersFile.open(stored.memberDirectory(), stored.initialMembers()).members();
    Set<String> registered = new TreeSet<>();
    members.stream()
        .filter(member -> member.id() == stored.memberId())
        .forEach(member -> registered.addAll(member.urlStrings()));
    peers.stream()
        .flatMap(peer -> peer.response().getMembersList().stream())
        .filter(member -> member.getID() == stored.memberId())
        .forEach(member -> registered.addAll(member.getPeerURLsList()));
    if (members.size() > 1
        && !registered.isEmpty()
        && Collections.disjoint(registered, configured.initialPeerUrls())) {
      throw new WrongClusterException(
          ("the data directory belongs to the member with the peer URLs %s, not %s; nothing was changed."
                  + " Attach the right volume, or run `member update` if the member has moved. To use a copy"
                  + " for another cluster, start it once with --force-new-cluster")
              .formatted(registered, configured.initialPeerUrls()));
    }
  }

  /**
   * Looks for a fence without the store. The files do not tell whether a member was removed, or
   * whether one that joined has voted, so those cases wait until the running member has decided
   * them.
   */
  static Optional<PeerView> findFence(RaftMemberConfig stored, List<PeerView> views)
      throws IOException {
    Path directory = stored.memberDirectory();
    boolean fenced = FenceFile.isFenced(directory, stored.directory().timeline());
    List<PeerInfo> members = MembersFile.open(directory, stored.initialMembers()).members();
    return new FenceRules(
            stored.directory(),
            id -> fenced || stored.initialMembers().stream().anyMatch(member -> member.id() == id),
            id -> !fenced && members.stream().noneMatch(member -> member.id() == id))
        .findFence(views, fenced);
  }

  /**
   * Fails if {@code --force-new-cluster} would split a cluster that works, for example because the
   * flag was left set after a recovery.
   */
  static void requireNoLeader(RaftMemberConfig stored, List<PeerView> views) throws IOException {
    for (PeerView view : views) {
      if (rules(stored).isOnSameTimeline(view) && view.response().getHasLeader()) {
        throw new IOException(
            ("--force-new-cluster is refused, because member %s has a leader; nothing was changed."
                    + " Start without the flag, or stop the other members first")
                .formatted(view.peer().name()));
      }
    }
  }

  private static TimelineRules rules(RaftMemberConfig stored) {
    return new TimelineRules(stored.clusterId(), stored.memberId(), stored.directory());
  }

  /** Asks the peers, and once more with a longer timeout if fewer than {@code wanted} respond. */
  static List<PeerView> askAbout(RaftMemberConfig stored, InitialClusterClient client, int wanted) {
    DescribeClusterRequest request =
        DescribeClusterRequest.newBuilder().setMemberId(stored.memberId()).build();
    var responses =
        new LinkedHashMap<>(client.describe(client.peers(), request, CLUSTER_CHECK_TIMEOUT));
    if (responses.size() < wanted) {
      // A JVM with little CPU time spends the short timeout on loading the classes of gRPC and TLS.
      LOG.info("too few peers responded to the check of the data directory; retrying once");
      responses.putAll(client.describe(client.peers(), request));
    }
    return PeerView.of(responses);
  }
}
