package io.tidemark.standby.copy;

import com.google.protobuf.MessageLite;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.standby.cluster.LocalCluster;

/**
 * Proposes changes as the parts of a load. The next part is filled while one is in flight. Not
 * thread-safe; methods block.
 */
final class LoadWriter {
  private final LocalCluster local;
  private final Runnable checkpoint;
  private StandbyCommand.Load.Builder part = StandbyCommand.Load.newBuilder();
  private long partBytes;
  private long sequence;
  private Runnable inFlight = () -> {};

  /**
   * Creates a writer.
   *
   * @param sequence that of the state from which the changes follow
   * @param checkpoint called before each part; throws to end the load
   */
  LoadWriter(LocalCluster local, long sequence, Runnable checkpoint) {
    this.local = local;
    this.sequence = sequence;
    this.checkpoint = checkpoint;
  }

  /** Hides the store. */
  void begin() {
    send();
  }

  /** Adds a change, which has this sub-revision in the source. */
  void add(Event event, int sub) {
    part.addEvents(event).setNextSourceSub(sub + 1);
    onAdded(event);
  }

  void addStale(KeyValue key) {
    part.addStale(key);
    onAdded(key);
  }

  private void onAdded(MessageLite change) {
    partBytes += change.getSerializedSize();
    if (partBytes >= RevisionBatcher.BATCH_BYTES
        || part.getEventsCount() + part.getStaleCount() >= RevisionBatcher.BATCH_EVENTS) {
      send();
    }
  }

  /** Waits until all changes have been applied, and returns the sequence after them. */
  long flush() {
    if (partBytes > 0) {
      send();
    }
    inFlight.run();
    return sequence;
  }

  /** Shows the store again, at the revisions of the snapshot. */
  void finish(long revision, long compactRevision) {
    var unused = flush();
    part.setRevision(revision).setCompactRevision(compactRevision);
    send();
    inFlight.run();
  }

  private void send() {
    inFlight.run();
    Failpoint.BEFORE_LOAD_PART.hit();
    checkpoint.run();
    inFlight = local.submit(StandbyCommand.newBuilder().setLoad(part).setSequence(sequence++));
    part = StandbyCommand.Load.newBuilder();
    partBytes = 0;
  }
}
