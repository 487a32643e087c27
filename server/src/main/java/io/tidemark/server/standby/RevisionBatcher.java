package io.tidemark.server.standby;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the responses of a watch of all keys into batches of whole, consecutive revisions, or finds
 * that a snapshot is needed. Has no thread, and makes no call. Not thread-safe.
 */
final class RevisionBatcher {
  /** A batch ends with the revision that reaches one of these. */
  static final int BATCH_BYTES = 512 << 10;

  static final int BATCH_EVENTS = 2048;

  /** Applying a change takes up to a kilobyte of heap. */
  static final int MAX_REVISION_EVENTS = 16_384;

  private final long copiedRevision;
  private final Consumer<Event> onCopied;
  private final long maxRevisionBytes;
  private final Deque<List<Event>> revisions = new ArrayDeque<>();
  private List<Event> open = new ArrayList<>();
  private long openBytes;
  private long nextRevision;
  private @Nullable String obstacle;

  /**
   * Creates a batcher for a watch that starts at the last revision that the standby has.
   *
   * @param onCopied receives the events of that revision
   */
  RevisionBatcher(long copiedRevision, Consumer<Event> onCopied, long maxRevisionBytes) {
    this.copiedRevision = copiedRevision;
    this.onCopied = onCopied;
    this.maxRevisionBytes = maxRevisionBytes;
    this.nextRevision = copiedRevision + 1;
  }

  /** Takes the next response, and throws if the source has canceled the watch with an error. */
  void add(WatchResponse response) {
    if (obstacle != null) {
      return;
    }
    if (response.getCompactRevision() != 0) {
      obstacle = "the source has compacted up to revision " + response.getCompactRevision();
      return;
    }
    if (response.getCanceled()) {
      throw Status.ABORTED
          .withDescription("the source canceled the watch: " + response.getCancelReason())
          .asRuntimeException();
    }
    for (int i = 0; i < response.getEventsCount() && obstacle == null; i++) {
      add(response.getEvents(i));
    }
    if (obstacle == null && response.getEventsCount() > 0 && !response.getFragment()) {
      closeRevision();
    }
  }

  private void add(Event event) {
    long revision = event.getKv().getModRevision();
    if (revision <= copiedRevision) {
      onCopied.accept(event);
      return;
    }
    if (revision != nextRevision) {
      closeRevision();
    }
    open.add(event);
    openBytes += event.getSerializedSize();
    if (revision != nextRevision) {
      obstacle = "the source sent revision " + revision + " instead of " + nextRevision;
    } else if (open.size() > MAX_REVISION_EVENTS || openBytes > maxRevisionBytes) {
      obstacle = "revision " + revision + " is too large for an entry of the log";
    }
  }

  private void closeRevision() {
    if (!open.isEmpty()) {
      revisions.add(open);
      open = new ArrayList<>();
      openBytes = 0;
      nextRevision++;
    }
  }

  /** Returns the events of the next batch, or none. */
  List<Event> poll() {
    List<Event> batch = new ArrayList<>();
    long bytes = 0;
    while (!revisions.isEmpty() && bytes < BATCH_BYTES && batch.size() < BATCH_EVENTS) {
      List<Event> revision = revisions.remove();
      batch.addAll(revision);
      bytes += revision.stream().mapToLong(Event::getSerializedSize).sum();
    }
    return batch;
  }

  /** Returns why the watch cannot go on after the batches that are left, or null if it can. */
  @Nullable String obstacle() {
    return obstacle;
  }
}
