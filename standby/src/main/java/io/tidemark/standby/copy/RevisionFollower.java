package io.tidemark.standby.copy;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceWatch;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.statemachine.stamp.StampTable;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the revisions of the source, as a {@link CatchUpPolicy} directs. For one thread. */
public final class RevisionFollower {
  private static final Logger LOG = LoggerFactory.getLogger(RevisionFollower.class);
  private static final Duration IDLE_CHECK_INTERVAL = Duration.ofSeconds(1);

  /** The mean size of revisions is taken from this many. */
  private static final int RECENT_REVISIONS = 64;

  private final LocalCluster local;
  private volatile boolean loading;

  public RevisionFollower(LocalCluster local) {
    this.local = local;
  }

  /** Returns whether a snapshot is being downloaded or written. Thread-safe. */
  public boolean isLoading() {
    return loading;
  }

  /**
   * Follows until something fails.
   *
   * @param checkpoint called after each step that has succeeded; throws to end the work
   */
  public void run(SourceConnection source, Runnable checkpoint) throws IOException {
    CatchUpPolicy policy = new CatchUpPolicy(local.settings().maxBacklogBytes());
    while (true) {
      StandbyCommand.Source now = source.identify();
      if (local.progress().source().getClusterId() == 0) {
        local.propose(StandbyCommand.newBuilder().setSource(now));
      }
      CatchUpPolicy.Action action = policy.next(readTail(), now);
      try (SourceWatch watch =
          switch (action) {
            case CatchUpPolicy.Watch(long first) ->
                source.member().watch(first, local.store().revision());
            case CatchUpPolicy.Load _ ->
                source.member().watch(now.getRevision() + 1, now.getRevision());
          }) {
        if (action instanceof CatchUpPolicy.Load(String reason)) {
          load(source, reason, checkpoint);
          source.release().refusal().ifPresent(StandbyException::refuse);
        }
        long before = local.store().revision();
        String reason = follow(source, watch, checkpoint);
        policy.onWatchBroken(reason, local.store().revision() > before);
      }
    }
  }

  private CatchUpPolicy.@Nullable Tail readTail() {
    try (ReadView view = local.store().completeView()) {
      if (view == null) {
        return null;
      }
      long revision = view.revision();
      int lastEvents = scan(view, revision).events;
      long recentBytes =
          scan(view, Math.max(1, revision - RECENT_REVISIONS + 1)).bytes / RECENT_REVISIONS;
      return new CatchUpPolicy.Tail(revision, lastEvents, recentBytes, local.progress().source());
    }
  }

  private record Volume(int events, long bytes) {}

  /** Measures the changes from a revision on, up to those of one batch. */
  private static Volume scan(ReadView view, long first) {
    int events = 0;
    long bytes = 0;
    try (BackupCursor records = view.backupCursor(first, 0, () -> {})) {
      for (StoredRecord record = records.next();
          record != null && events < RevisionBatcher.BATCH_EVENTS;
          record = records.next()) {
        events++;
        bytes += record.kv().getSerializedSize();
      }
    }
    return new Volume(events, bytes);
  }

  private void load(SourceConnection source, String reason, Runnable checkpoint)
      throws IOException {
    loading = true;
    try {
      new SnapshotLoader(source, checkpoint).load(reason);
    } finally {
      loading = false;
    }
  }

  /** Returns why the watch cannot go on. */
  private String follow(SourceConnection source, SourceWatch watch, Runnable checkpoint)
      throws IOException {
    long sequence;
    long revision;
    long stamped;
    try (ReadView view = local.store().view()) {
      sequence = ((Standby.Copy) Standby.read(view)).progress().sequence();
      revision = view.revision();
      stamped = StampTable.skipTo(view, 1, Long.MAX_VALUE);
    }
    LOG.atInfo().addKeyValue("revision", revision).log("following the source");
    FollowWriter writer = new FollowWriter(source, sequence);
    writer.copyStamps(stamped + 1, revision);
    RevisionBatcher batcher =
        new RevisionBatcher(revision, this::requireCopied, local.settings().maxEventBytes());
    while (true) {
      try {
        watch.take(IDLE_CHECK_INTERVAL).forEach(batcher::add);
      } catch (SourceWatch.Broken e) {
        return String.valueOf(e.getMessage());
      }
      for (Follow.Builder batch = batcher.poll(); batch != null; batch = batcher.poll()) {
        writer.write(batch);
      }
      String obstacle = batcher.obstacle();
      if (obstacle != null) {
        return obstacle;
      }
      checkpoint.run();
    }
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
