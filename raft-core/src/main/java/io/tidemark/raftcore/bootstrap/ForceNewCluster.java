package io.tidemark.raftcore.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.datadir.WalDirectory;
import io.tidemark.raftcore.ratis.OfflineLog;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.statemachine.member.MemberTable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member whose cluster has lost its majority becomes a cluster of one, with its data, its id and
 * the cluster's. The others count as removed.
 *
 * <p>Everything in its log is kept: what the lost majority may have acknowledged is there, though
 * this member may never have heard that it was. Nothing is ever taken from the store, and the log
 * is dropped only once the store holds all of it, so an attempt that is cut short may be repeated.
 * Used once, by the starting thread; blocks for as long as the log takes to replay.
 */
public final class ForceNewCluster {
  private static final Logger LOG = LoggerFactory.getLogger(ForceNewCluster.class);

  private ForceNewCluster() {}

  /**
   * Makes the change in the data directory.
   *
   * @param configured as the flags have them
   * @return the settings to start with; nothing if the directory holds no member
   * @throws IOException if the member runs, was removed, or its files can't be used
   */
  public static Optional<RaftMemberConfig> settle(RaftMemberConfig configured) throws IOException {
    Path directory = configured.dataDirectory().resolve("member");
    Optional<MemberIdentityFile.Ids> owner = MemberIdentityFile.read(directory);
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    RaftMemberConfig settings = alone(configured, owner.get());
    WalDirectory.attach(settings);
    // The store may be older than the log's first entry, which founds the cluster.
    InitialCluster genesis =
        MemberIdentityFile.settings(directory, owner.get(), configured).genesis();
    Path raft = directory.resolve("raft");
    long cluster = settings.clusterId();
    try (OfflineLog log = OfflineLog.open(raft, cluster)) {
      LocalReplica replica =
          LogReplayer.openStore(directory, genesis, settings.mvccLimits(), settings.name());
      AppliedPosition position = takeOver(log, settings, replica);
      log.replace(position, settings.memberId());
    }
    MemberIdentityFile.mark(directory, settings);
    return Optional.of(settings);
  }

  /** The same member as the only founder, whatever its id was worked out from. */
  private static RaftMemberConfig alone(RaftMemberConfig configured, MemberIdentityFile.Ids owner) {
    List<PeerInfo> self =
        configured.founders().stream()
            .filter(founder -> founder.name().equals(configured.name()))
            .map(founder -> new PeerInfo(owner.memberId(), founder.name(), founder.peerUrls()))
            .toList();
    return configured.as(owner.clusterId(), owner.memberId(), self);
  }

  /** Closes the replica. */
  private static AppliedPosition takeOver(
      OfflineLog log, RaftMemberConfig settings, LocalReplica replica) throws IOException {
    try {
      AppliedPosition before = replica.applied();
      LogReplayer.run(log, replica);
      AppliedPosition last = replica.applied();
      List<Member> members = members(replica);
      Member self =
          Member.newBuilder()
              .setID(settings.memberId())
              .addAllPeerURLs(
                  settings.founders().get(0).peerUrls().stream().map(URI::toString).toList())
              .build();
      // Above the first position of a new store, so that nobody takes the one for the other.
      replica.standAlone(Math.max(1, last.term()), Math.max(1, last.index() + 1), self);
      LOG.warn(
          "{}: forced to be a new cluster of one; entries {} to {} of the log were applied,"
              + " members removed: {}",
          settings.name(),
          before.index() + 1,
          last.index(),
          members.stream()
              .map(Member::getID)
              .filter(id -> id != settings.memberId())
              .map(Long::toHexString)
              .collect(Collectors.joining(", ")));
      return replica.applied();
    } catch (IllegalStateException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      replica.close();
    }
  }

  private static List<Member> members(LocalReplica replica) {
    try (ReadView view = replica.view()) {
      return MemberTable.members(view);
    }
  }
}
