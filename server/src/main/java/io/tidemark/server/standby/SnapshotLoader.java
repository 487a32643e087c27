package io.tidemark.server.standby;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the store equal to a snapshot of the source, through the log. It sends only what the store
 * lacks, so the first load, a mend and the rest of an interrupted load are the same. For one use.
 */
final class SnapshotLoader {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoader.class);

  private final LocalCluster local;
  private final long sequence;
  private final LoadWriter writer;

  /** Obtains a snapshot that is at least as new as the store. */
  interface Download {
    SnapshotContents run() throws IOException;
  }

  /**
   * Creates a loader.
   *
   * @param checkpoint called after each entry; throws to end the load
   */
  SnapshotLoader(LocalCluster local, Runnable checkpoint) {
    this.local = local;
    this.sequence = local.standby().row().getSequence();
    this.writer = new LoadWriter(local, sequence, checkpoint);
  }

  void load(Download download) throws IOException {
    try (SnapshotContents snapshot = download.run()) {
      long next;
      try (ReadView view = local.store().view()) {
        Standby standby = Standby.load(view);
        if (standby.row().getSequence() != sequence) {
          throw RpcStatus.of(EtcdError.STANDBY_CHANGED).asRuntimeException();
        }
        next = standby.nextRevision(view.revision());
        begin(snapshot, view, standby, next);
      }
      snapshot.forEachEvent(next + 1, Long.MAX_VALUE, this::add);
      writer.finish(snapshot.revision(), snapshot.compactRevision());
      LOG.atInfo()
          .addKeyValue("revision", snapshot.revision())
          .log("loaded a snapshot of the source");
    }
  }

  /** Checks the snapshot before the first change, and sends everything up to {@code next}. */
  private void begin(SnapshotContents snapshot, ReadView view, Standby standby, long next)
      throws IOException {
    AtomicBoolean hasStaleKeys = new AtomicBoolean();
    HistoryComparison.forEachStaleKey(view, next, snapshot, stale -> hasStaleKeys.set(true));
    if (hasStaleKeys.get()) {
      HistoryComparison.requireNoOlderVersion(view, next, snapshot);
    }
    if (!standby.isLoading()) {
      // A later failure would leave the store hidden.
      snapshot.forEachEvent(next, Long.MAX_VALUE, (event, sub) -> requireFits(event));
    }

    Reconciler reconciler = new Reconciler(local);
    reconciler.copyUsers(snapshot);
    reconciler.copyLeases(snapshot);
    if (!standby.isLoading()) {
      writer.begin();
    }
    snapshot.forEachEvent(
        next,
        next,
        (event, sub) -> {
          if (sub >= standby.row().getNextSourceSub()) {
            add(event, sub);
          }
        });
    var unused = writer.flush(); // a key that this revision changes is not stale
    if (hasStaleKeys.get()) {
      HistoryComparison.forEachStaleKey(view, next, snapshot, writer::addStale);
    }
  }

  private void requireFits(Event event) {
    if (event.getSerializedSize() > local.maxEventBytes()) {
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
