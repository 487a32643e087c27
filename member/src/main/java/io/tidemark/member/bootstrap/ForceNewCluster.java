package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.log.LogPosition;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.datadir.StorageOpener;
import io.tidemark.member.datadir.WalDirectory;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.node.OfflineLog;
import io.tidemark.raftcore.transport.PeerTransport;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.stamp.ClockBump;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --force-new-cluster}: turns a member of a cluster that has lost its quorum into
 * a single-member cluster. The member keeps its data, its member ID and the cluster ID; all other
 * members are marked as removed, and the cluster begins a new timeline and fences the old one.
 *
 * <p>The whole Raft log is applied, including entries that this member never saw committed, because
 * the lost quorum may have acknowledged them. No key is deleted from the store, and the log is
 * discarded only after it is fully applied, so an interrupted attempt can be repeated.
 *
 * <p>Used once, by the starting thread. Blocks while the log is replayed.
 */
final class ForceNewCluster {
  private static final Logger LOG = LoggerFactory.getLogger(ForceNewCluster.class);

  private ForceNewCluster() {}

  /**
   * Rewrites the data directory as that of a single-member cluster.
   *
   * @param flags the configuration from the flags
   * @param metadata the record of the directory, which holds a member
   * @param bumpRevision how far to raise the revision, which is then marked as compacted
   * @return the configuration to start with
   * @throws IOException if the member is running or was removed, or if its files are unusable
   */
  static RaftMemberConfig apply(
      RaftMemberConfig flags, MemberMetadata metadata, RevisionBump bumpRevision)
      throws IOException {
    Path directory = flags.memberDirectory();
    RaftMemberConfig stored = metadata.override(flags);
    RaftMemberConfig config = singleMemberConfig(flags, stored);

    try (WalDirectory wal = WalDirectory.lock(config, metadata)) {
      if (wal != null) {
        wal.link();
      }
      StorageOpener.requireLog(directory, metadata);
      try (OfflineLog log = OfflineLog.open(directory, config.clusterId())) {
        // The change is irreversible, so check first that the peer port and TLS flags allow a
        // start.
        StorageOpener.probePeerPort(config);
        new PeerTransport(config.name(), config.peerTls()).close();
        // The store may not have applied the first log entry yet, which needs the initial cluster.
        LocalReplica replica =
            LogReplayer.openStore(
                directory, stored.initialCluster(), config.mvccLimits(), config.name());
        replayAndRemovePeers(log, stored, config, replica, bumpRevision);
        log.deleteEntries();
        MetadataFile file = MetadataFile.open(directory);
        file.update(forked -> forked.withIdentity(config).withForceRequired(false));
        return config.withDirectory(file.get().directory());
      }
    }
  }

  /** Returns a configuration with the stored IDs and this member as the only initial member. */
  private static RaftMemberConfig singleMemberConfig(
      RaftMemberConfig flags, RaftMemberConfig stored) {
    List<PeerInfo> self =
        flags.initialMembers().stream()
            .filter(listed -> listed.name().equals(flags.name()))
            .map(listed -> new PeerInfo(stored.memberId(), listed.name(), listed.peerUrls()))
            .toList();
    return flags.withIdentity(stored.clusterId(), stored.memberId(), self);
  }

  /** Applies the log, removes all other members from the store, and closes the replica. */
  private static void replayAndRemovePeers(
      OfflineLog log,
      RaftMemberConfig stored,
      RaftMemberConfig config,
      LocalReplica replica,
      RevisionBump bumpRevision)
      throws IOException {
    try {
      try (ReadView view = replica.view()) {
        if (MemberTable.isRemoved(view, config.memberId())) {
          throw new IOException(ForceRules.removed(config.memberId()));
        }
      }
      requireClock(bumpRevision, replica.revision());
      Path directory = config.memberDirectory();
      // The store is about to hold entries that the old cluster may never commit.
      MetadataFile.open(directory).update(old -> old.withForceRequired(true));
      LogPosition before = replica.applied();
      LogReplayer.replay(log, replica, config.memberId());
      requireClock(bumpRevision, replica.revision()); // the log may have raised the revision
      LogPosition last = replica.applied();
      List<Member> members = members(replica);
      Member self =
          Member.newBuilder()
              .setID(config.memberId())
              .addAllPeerURLs(
                  config.initialMembers().get(0).peerUrls().stream().map(URI::toString).toList())
              .build();
      // Leave the timeline first, so that a changed store can never meet the old members.
      MetadataFile.open(directory)
          .update(old -> old.withDirectory(fork(old.override(stored), members)));
      log.deleteHistory();
      // Use at least term 1 and index 1, so that the position differs from that of a new store.
      replica.forceNewCluster(
          Math.max(1, last.term()),
          Math.max(1, last.index() + 1),
          self,
          amount(bumpRevision, replica.revision()));
      LOG.warn(
          "{}: forced a new single-member cluster; applied {} more log entries, removed"
              + " members: {}",
          config.name(),
          last.index() - before.index(),
          members.stream()
              .map(Member::getID)
              .filter(id -> id != config.memberId())
              .map(Long::toHexString)
              .toList());
    } catch (IllegalStateException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      replica.close();
    }
  }

  private static void requireClock(RevisionBump bump, long revision) throws IOException {
    if (bump instanceof RevisionBump.Auto) {
      ClockBump.requireClock(
          revision,
          System.currentTimeMillis(),
          "give --force-new-cluster-bump-revision=" + ClockBump.MARGIN);
    }
  }

  /** This member is alone, so it needs no agreement on the time. */
  private static long amount(RevisionBump bump, long revision) {
    return switch (bump) {
      case RevisionBump.Auto _ ->
          ClockBump.DEFAULT.target(revision, System.currentTimeMillis()) - revision;
      case RevisionBump.Amount(long revisions) -> revisions;
    };
  }

  private static DirectoryIdentity fork(RaftMemberConfig stored, List<Member> members) {
    return stored
        .directory()
        .forked(DirectoryIdentity.newTimeline(), stored.memberId(), members.size() == 1);
  }

  private static List<Member> members(LocalReplica replica) {
    try (ReadView view = replica.view()) {
      return MemberTable.members(view);
    }
  }
}
