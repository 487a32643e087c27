package io.tidemark.standby.copy;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.mvcc.ReadView;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the store equal to a snapshot of the source, through the log. It sends only what the store
 * lacks, so the first load, a mend and the rest of an interrupted load are the same. For one use.
 */
final class SnapshotLoader {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoader.class);

  private final SourceConnection source;
  private final LocalCluster local;
  private final long sequence;
  private final LoadWriter writer;

  /**
   * Creates a loader.
   *
   * @param checkpoint called after each entry; throws to end the load
   */
  SnapshotLoader(SourceConnection source, Runnable checkpoint) {
    this.source = source;
    this.local = source.local();
    this.sequence = local.progress().sequence();
    this.writer = new LoadWriter(local, sequence, checkpoint);
  }

  /** Returns a snapshot with everything that the source had acknowledged before this call. */
  static SnapshotContents download(SourceConnection source, String reason) throws IOException {
    LOG.atInfo().addKeyValue("reason", reason).log("downloading a snapshot of the source");
    return source.member().snapshot();
  }

  void load(String reason) throws IOException {
    UserCopier.requireProtection(source);
    try (SnapshotContents snapshot = download(source, reason)) {
      long next;
      try (ReadView view = local.store().view()) {
        if (!(Standby.read(view) instanceof Standby.Active standby)
            || standby.progress().sequence() != sequence) {
          throw Status.ABORTED
              .withDescription(EtcdError.STANDBY_CHANGED.message())
              .asRuntimeException();
        }
        Standby.LoadPosition resumed = standby.load();
        next = resumed == null ? view.revision() + 1 : resumed.revision();
        begin(snapshot, view, resumed, next);
      }
      snapshot.forEachEvent(next + 1, Long.MAX_VALUE, this::add);
      writer.finish(snapshot.revision(), snapshot.compactRevision());
      LOG.atInfo()
          .addKeyValue("revision", snapshot.revision())
          .log("loaded a snapshot of the source");
    }
  }

  /** Checks the snapshot before the first change, and sends everything up to {@code next}. */
  private void begin(
      SnapshotContents snapshot, ReadView view, Standby.@Nullable LoadPosition resumed, long next)
      throws IOException {
    AtomicBoolean hasStaleKeys = new AtomicBoolean();
    HistoryComparison.forEachStaleKey(view, next, snapshot, stale -> hasStaleKeys.set(true));
    if (hasStaleKeys.get()) {
      HistoryComparison.requireNoOlderVersion(view, next, snapshot);
    }
    if (resumed == null) {
      // A later failure would leave the store hidden.
      snapshot.forEachEvent(next, Long.MAX_VALUE, (event, sub) -> requireFits(event));
    }

    var unusedCopied = new UserCopier(source).copy(snapshot.auth());
    new LeaseCopier(source).copy(snapshot);
    if (resumed == null) {
      writer.begin();
    }
    snapshot.forEachEvent(
        next,
        next,
        (event, sub) -> {
          if (resumed == null || sub >= resumed.sourceSub()) {
            add(event, sub);
          }
        });
    var unused = writer.flush(); // a key that this revision changes is not stale
    if (hasStaleKeys.get()) {
      HistoryComparison.forEachStaleKey(view, next, snapshot, writer::addStale);
    }
  }

  private void requireFits(Event event) {
    if (event.getSerializedSize() > local.settings().maxEventBytes()) {
      throw new StandbyException(
          "the key %s has %d bytes at revision %d; raise --max-request-bytes on all members of the standby"
              .formatted(
                  StandbyException.quote(event.getKv().getKey()),
                  event.getSerializedSize(),
                  event.getKv().getModRevision()));
    }
  }

  private void add(Event event, int sub) {
    requireFits(event);
    writer.add(event, sub);
  }
}
