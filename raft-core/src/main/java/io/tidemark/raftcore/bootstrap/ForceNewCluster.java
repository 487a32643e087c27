package io.tidemark.raftcore.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.datadir.StorageOpener;
import io.tidemark.raftcore.datadir.WalDirectory;
import io.tidemark.raftcore.ratis.OfflineLog;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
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
  public static Optional<RaftMemberConfig> apply(RaftMemberConfig configured) throws IOException {
    Path directory = configured.dataDirectory().resolve("member");
    Optional<MemberIdentityFile.Ids> storedIds = MemberIdentityFile.read(directory);
    if (storedIds.isEmpty()) {
      return Optional.empty();
    }
    RaftMemberConfig config = singleMemberConfig(configured, storedIds.get());
    // The store may be older than the log's first entry, which founds the cluster.
    InitialCluster initialCluster =
        MemberIdentityFile.storedConfig(directory, storedIds.get(), configured).initialCluster();
    Path raft = directory.resolve("raft");
    long cluster = config.clusterId();
    try (WalDirectory wal = WalDirectory.lock(config)) {
      if (wal != null) {
        wal.link();
      }
      try (OfflineLog log = OfflineLog.open(raft, cluster)) {
        // The change can't be undone, so the start that follows must not fail for a wrong flag.
        StorageOpener.probePeerPort(config);
        new PeerTransport(config).close();
        LocalReplica replica =
            LogReplayer.openStore(directory, initialCluster, config.mvccLimits(), config.name());
        AppliedPosition position = replayAndRemovePeers(log, config, replica);
        log.resetToSingleMember(position, config.memberId());
      }
    }
    MemberIdentityFile.write(directory, config);
    return Optional.of(config);
  }

  /** The same member as the only founder, whatever its id was worked out from. */
  private static RaftMemberConfig singleMemberConfig(
      RaftMemberConfig configured, MemberIdentityFile.Ids storedIds) {
    List<PeerInfo> self =
        configured.initialMembers().stream()
            .filter(initialMember -> initialMember.name().equals(configured.name()))
            .map(
                initialMember ->
                    new PeerInfo(
                        storedIds.memberId(), initialMember.name(), initialMember.peerUrls()))
            .toList();
    return configured.withIdentity(storedIds.clusterId(), storedIds.memberId(), self);
  }

  /** Closes the replica. */
  private static AppliedPosition replayAndRemovePeers(
      OfflineLog log, RaftMemberConfig config, LocalReplica replica) throws IOException {
    try {
      AppliedPosition before = replica.applied();
      LogReplayer.replay(log, replica);
      AppliedPosition last = replica.applied();
      List<Member> members = members(replica);
      Member self =
          Member.newBuilder()
              .setID(config.memberId())
              .addAllPeerURLs(
                  config.initialMembers().get(0).peerUrls().stream().map(URI::toString).toList())
              .build();
      // Above the first position of a new store, so that nobody takes the one for the other.
      replica.forceNewCluster(Math.max(1, last.term()), Math.max(1, last.index() + 1), self);
      LOG.warn(
          "{}: forced to be a new cluster of one; entries {} to {} of the log were applied,"
              + " members removed: {}",
          config.name(),
          before.index() + 1,
          last.index(),
          members.stream()
              .map(Member::getID)
              .filter(id -> id != config.memberId())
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
