package io.tidemark.member.bootstrap;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.node.OfflineLog;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.EntryCodec;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Applies the whole Raft log of a stopped member to its store, without a leader.
 *
 * <p>This includes entries that the member never saw committed, because a lost quorum may have
 * acknowledged them. Not thread-safe; blocks on disk I/O.
 */
final class LogReplayer implements OfflineLog.EntryVisitor {
  private final LocalReplica replica;
  private final long survivor;

  private LogReplayer(LocalReplica replica, long survivor) {
    this.survivor = survivor;
    this.replica = replica;
  }

  /** Opens the store in a {@code member} directory. The caller closes it. */
  static LocalReplica openStore(
      Path member, InitialCluster initialCluster, MvccLimits limits, String name) {
    return LocalReplica.open(
        member, initialCluster, limits, name, new SnapshotMetrics(new MetricRegistry()));
  }

  /**
   * Applies the entries that the store lacks.
   *
   * @param survivor the ID of a member whose removal is skipped, or 0 for none
   * @throws IOException if the log cannot be read, or entries are missing from it
   */
  static void replay(OfflineLog log, LocalReplica replica, long survivor) throws IOException {
    log.repairTornWrite(replica.applied().index());
    try {
      log.read(new LogReplayer(replica, survivor));
    } catch (IllegalStateException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public void onCommandEntry(long term, long index, ByteString entry) {
    requireNoGapBefore(index);
    if (removesSurvivor(entry)) {
      replica.advance(term, index);
    } else {
      replica.apply(term, index, entry);
    }
  }

  private boolean removesSurvivor(ByteString entry) {
    return EntryCodec.decode(entry).commands().stream()
        .anyMatch(command -> MemberChanges.removes(command, survivor));
  }

  @Override
  public void onEmptyEntry(long term, long index) {
    requireNoGapBefore(index);
    replica.advance(term, index);
  }

  private void requireNoGapBefore(long index) {
    long next = replica.applied().index() + 1;
    if (index > next) {
      throw new IllegalStateException(
          "entries %d to %d are missing from the Raft log; use another member's data directory or a backup"
              .formatted(next, index - 1));
    }
  }
}
