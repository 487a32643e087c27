package io.tidemark.server.standby;

import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the revisions of the source: from a watch, and from a snapshot if that cannot go on. */
record RevisionFollower(LocalCluster local, SourceSnapshots snapshots) implements LeaderTask.Work {
  private static final Logger LOG = LoggerFactory.getLogger(RevisionFollower.class);
  private static final Duration IDLE_CHECK_INTERVAL = Duration.ofSeconds(1);

  @Override
  public void run(SourceConnection source, Runnable checkpoint)
      throws IOException, InterruptedException {
    local.propose(StandbyCommand.newBuilder().setSource(source.identify()));
    while (true) {
      String reason =
          local.standby().isLoading() ? "the store is incomplete" : watch(source, checkpoint);
      new SnapshotLoader(local, checkpoint).load(() -> snapshots.download(source, reason));
    }
  }

  /** Returns the reason for a snapshot. */
  private String watch(SourceConnection source, Runnable checkpoint) throws InterruptedException {
    long sequence;
    long revision;
    try (ReadView view = local.store().view()) {
      sequence = Standby.load(view).row().getSequence();
      revision = view.revision();
    }
    LOG.atInfo().addKeyValue("revision", revision).log("following the source");
    // Starting with the last copied revision shows whether the source still has it. It also needs
    // no deletion of the compact revision, which etcd has lost before 3.5.16.
    RevisionBatcher batcher =
        new RevisionBatcher(revision, this::requireCopied, local.maxEventBytes());
    try (WatchChain feed = new WatchChain(source, revision)) {
      while (true) {
        List<WatchResponse> responses = feed.take(IDLE_CHECK_INTERVAL);
        if (responses.isEmpty()) {
          var unused = source.revision(); // fails if the member is frozen or cut off
        }
        responses.forEach(batcher::add);
        for (List<Event> batch = batcher.poll(); !batch.isEmpty(); batch = batcher.poll()) {
          StandbyCommand.Follow.Builder follow =
              StandbyCommand.Follow.newBuilder()
                  .addAllEvents(batch)
                  .addAllLeases(source.leases(attachedLeases(batch)));
          local.propose(StandbyCommand.newBuilder().setFollow(follow).setSequence(sequence++));
        }
        checkpoint.run();
        String obstacle = batcher.obstacle();
        if (obstacle != null) {
          return obstacle;
        }
      }
    }
  }

  /**
   * After a forced promotion, a key would never expire without its lease, and at the wrong time if
   * the ID of a known lease has been granted again.
   */
  private Set<Long> attachedLeases(List<Event> events) {
    return events.stream()
        .map(event -> event.getKv().getLease())
        .filter(id -> id != 0)
        .collect(Collectors.toSet());
  }

  private void requireCopied(Event event) {
    KeyValue kv = event.getKv();
    try (ReadView view = local.store().view()) {
      KeyValue copied = view.get(kv.getKey(), kv.getModRevision());
      boolean equal =
          event.getType() == Event.EventType.DELETE
              ? copied == null || copied.getModRevision() == kv.getModRevision()
              : kv.equals(copied) || (copied == null && isDeletedAtOnce(view, kv));
      if (!equal) {
        throw HistoryComparison.differs(kv);
      }
    }
  }

  /** A nested transaction can put a key and delete it in one revision. */
  private static boolean isDeletedAtOnce(ReadView view, KeyValue put) {
    try (BackupCursor records = view.backupCursor(put.getModRevision(), 0, () -> {})) {
      for (StoredRecord record = records.next();
          record != null && record.main() == put.getModRevision();
          record = records.next()) {
        if (record.tombstone() && record.kv().getKey().equals(put.getKey())) {
          return true;
        }
      }
      return false;
    }
  }
}
