package io.tidemark.watch;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import io.tidemark.watch.PendingBatch.Kind;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Knows what a stream sends next: a watcher, an event and an offset. It holds no events, but only
 * positions in {@link CachedEvents}. If those are evicted, their watcher becomes a victim, and the
 * cursor continues at the same byte once the watcher has read them again.
 *
 * <p>The responses to create and cancel requests come first. The watchers then take turns. A
 * stream-wide progress notification follows the events up to its revision, and precedes the others.
 * Nothing comes between the parts or the fragments of a response.
 *
 * <p>Confined to the dispatcher thread.
 */
final class StreamCursor {
  /** The most requests of a stream whose responses may be outstanding. */
  static final int MAX_UNSENT_REPLIES = 1024;

  /** The bytes that one watcher may send before the next is served. */
  private static final long QUANTUM_BYTES = 64 << 10;

  /** The most that a message takes besides its events. */
  private static final int HEADER_BYTES = 64;

  /** The heap of the response to a request. */
  private static final int REPLY_BYTES = 256;

  /** After an eviction, a batch has only this fraction of its usual size. */
  private static final int READ_AHEAD_DIVISOR = 16;

  private final WatchStream stream;
  private final WatchDispatcher dispatcher;
  private final WatcherRegistry registry;
  private final Runnable onOutbound;
  private final ArrayDeque<WatchMessage> replies = new ArrayDeque<>(2);

  /** The revisions of the unsent stream-wide progress notifications. */
  private final ArrayDeque<Long> progress = new ArrayDeque<>(1);

  /** The watchers that have something to send, or are victims, in the order of their turns. */
  private final ArrayDeque<Watcher> ready = new ArrayDeque<>(2);

  /** The watchers whose next event follows the first progress notification. */
  private final List<Watcher> afterProgress = new ArrayList<>(0);

  /** Why the server has canceled a watcher, until that has been sent. */
  private final Map<Watcher, WatchMessage> lastMessages = new HashMap<>();

  /** The response that has been started but not finished, or null. */
  private @Nullable Response response;

  private long bytesInTurn;
  private int discardedWatchers;
  private int readAheadDivisor = 1;

  /** Whether the last poll returned null, so that the transport waits for {@code onOutbound}. */
  private boolean transportWaiting = true;

  /** The events of one watcher up to one header revision, sent as a message or as fragments. */
  private static final class Response {
    final Watcher watcher;
    final CachedEvents.Origin origin;
    final long revision;

    /** The unsent bytes of its events, and of those in the current message. */
    long remainingBytes;

    long messageBytes;

    /** The bytes that have been sent beyond the start of the watcher's next pending event. */
    long offset;

    /** The heap of events that the response holds itself, because they cannot be read again. */
    long heldBytes;

    boolean cancelRequested;

    Response(Watcher watcher, CachedEvents.Origin origin, long revision) {
      this.watcher = watcher;
      this.origin = origin;
      this.revision = revision;
    }
  }

  StreamCursor(WatchStream stream, WatchDispatcher dispatcher, Runnable onOutbound) {
    this.stream = stream;
    this.dispatcher = dispatcher;
    this.registry = dispatcher.registry;
    this.onOutbound = onOutbound;
  }

  /** Adds the response to a request. */
  void reply(WatchMessage message) {
    replies.add(message);
    wakeTransport();
  }

  /** Adds a batch from {@code index} on. The caller must advance the watcher's {@code minRev}. */
  void offer(
      Watcher watcher, Kind kind, List<EncodedEvent> events, int index, CachedEvents cached) {
    PendingBatch batch = new PendingBatch(kind, events, index, watcher.minRev());
    checkState(batch.event().revision() >= watcher.minRev(), "an event is below minRev");
    batch.cached = cached;
    cached.retain(watcher);
    registry.counters.pendingEvents.add(batch.remainingEvents());
    watcher.eventsSinceTick = true;
    append(watcher, batch);
  }

  /** Adds a progress notification after a watcher's events. */
  void offerProgress(Watcher watcher, long revision) {
    PendingBatch last = watcher.lastPending;
    if (last != null && last.kind == Kind.PROGRESS) {
      last.revision = revision;
    } else {
      append(watcher, new PendingBatch(Kind.PROGRESS, List.of(), 0, revision));
    }
  }

  /** Adds the last message of a watcher that the server has canceled. */
  void offerLast(Watcher watcher, WatchMessage message) {
    lastMessages.put(watcher, message);
    schedule(watcher);
  }

  /** Adds stream-wide progress notifications. No pending event may have a higher revision. */
  void offerProgressAll(long revision, int count) {
    for (int i = 0; i < count; i++) {
      if (ready.isEmpty() && progress.isEmpty()) {
        replies.add(new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, revision));
      } else {
        progress.add(revision);
      }
    }
    wakeTransport();
  }

  /** Has the unsent stream-wide progress notifications wait until they are valid again. */
  void deferProgressAll() {
    if (!progress.isEmpty()) {
      dispatcher.deferProgress(stream, progress.size());
      progress.clear();
      endProgress();
    }
  }

  private void endProgress() {
    ready.addAll(afterProgress);
    afterProgress.clear();
  }

  private void append(Watcher watcher, PendingBatch batch) {
    PendingBatch last = watcher.lastPending;
    if (last == null) {
      watcher.pending = batch;
    } else {
      last.next = batch;
    }
    watcher.lastPending = batch;
    schedule(watcher);
  }

  private void schedule(Watcher watcher) {
    if (!watcher.scheduled) {
      watcher.scheduled = true;
      ready.add(watcher);
    }
    wakeTransport();
  }

  /** Calls {@code onOutbound} if the transport is waiting for it. */
  void wakeTransport() {
    if (transportWaiting) {
      transportWaiting = false;
      onOutbound.run();
    }
  }

  /**
   * Returns whether a message of this watcher has been sent in part. The watcher is then canceled
   * when that message ends.
   */
  boolean deferCancel(long watchId) {
    if (response == null || response.watcher.id != watchId || response.messageBytes == 0) {
      return false;
    }
    response.cancelRequested = true;
    return true;
  }

  /** Drops the unsent messages of a watcher whose client has canceled it or closed the stream. */
  void discard(Watcher watcher) {
    truncate(watcher, null);
    lastMessages.remove(watcher);
    if (isSending(watcher)) {
      response = null;
    }
    if (watcher.scheduled && ++discardedWatchers > (ready.size() + afterProgress.size()) / 2) {
      discardedWatchers = 0;
      ready.removeIf(this::isDiscarded);
      afterProgress.removeIf(this::isDiscarded);
    }
  }

  private boolean isDiscarded(Watcher watcher) {
    return !watcher.isActive() && watcher.pending == null && !lastMessages.containsKey(watcher);
  }

  /** Moves a watcher back to the first event that it has not sent of an evicted batch. */
  void onEvicted(Watcher watcher, CachedEvents cached) {
    PendingBatch previous = null;
    PendingBatch batch = watcher.pending;
    for (; batch != null && batch.cached != cached; batch = batch.next) {
      previous = batch;
    }
    if (batch == null) {
      return;
    }
    long revision = batch.nextRevision();
    if (response != null && response.watcher == watcher && previous == null) {
      for (int i = batch.index - 1; i >= 0 && batch.events.get(i).revision() == revision; i--) {
        response.offset += batch.events.get(i).size();
      }
    }
    truncate(watcher, previous);
    readAheadDivisor = READ_AHEAD_DIVISOR;
    if (watcher.isActive()) {
      deferProgressAll();
      registry.markVictim(watcher, revision, cached.origin.chunk());
    }
    wakeTransport();
  }

  /** Drops a watcher's batches after {@code last}, or all of them if that is null. */
  private void truncate(Watcher watcher, @Nullable PendingBatch last) {
    PendingBatch first = last == null ? watcher.pending : last.next;
    for (PendingBatch batch = first; batch != null; batch = batch.next) {
      registry.counters.pendingEvents.add(-batch.remainingEvents());
      batch.release();
    }
    if (last == null) {
      watcher.pending = null;
    } else {
      last.next = null;
    }
    watcher.lastPending = last;
  }

  /** See {@link WatchStream#poll}. */
  @Nullable WatchMessage poll(int maxBytes) {
    transportWaiting = false;
    WatchMessage message = response == null ? null : continueResponse(response, maxBytes);
    if (message == null && response == null) {
      for (int visited = 0; message == null && hasNext(); visited++) {
        if (visited == WatcherTasks.MAX_PER_ITERATION) {
          onOutbound.run(); // let the event loop serve other calls
          return null;
        }
        message = next(maxBytes);
      }
    }
    transportWaiting = message == null;
    return message;
  }

  private boolean hasNext() {
    return !replies.isEmpty() || !ready.isEmpty() || !progress.isEmpty();
  }

  /** Returns the next message, or null if it has only passed the turn to another watcher. */
  private @Nullable WatchMessage next(int maxBytes) {
    if (!replies.isEmpty()) {
      return replies.remove();
    }
    if (ready.isEmpty()) {
      endProgress();
      return new WatchMessage.Progress(WatchMessage.ALL_WATCHERS_ID, progress.remove());
    }
    Watcher watcher = ready.element();
    PendingBatch batch = watcher.pending;
    if (batch == null) {
      endTurn().scheduled = false;
      return finishWatcher(watcher);
    }
    if (!progress.isEmpty() && batch.nextRevision() > progress.element()) {
      afterProgress.add(endTurn());
      return null;
    }
    if (bytesInTurn >= QUANTUM_BYTES) {
      ready.add(endTurn());
      return null;
    }
    if (batch.kind == Kind.PROGRESS) {
      advance(watcher, batch, 0);
      return new WatchMessage.Progress(watcher.id, batch.revision);
    }
    return continueResponse(startResponse(watcher, batch), maxBytes);
  }

  private Watcher endTurn() {
    bytesInTurn = 0;
    return ready.remove();
  }

  /**
   * Resumes a victim, because the stream has room. Returns the last message of an ended watcher.
   */
  private @Nullable WatchMessage finishWatcher(Watcher watcher) {
    if (watcher.state == WatcherState.VICTIM) {
      dispatcher.resume(watcher);
    }
    WatchMessage last = watcher.isActive() ? null : lastMessages.remove(watcher);
    // The compact revision may have advanced while the client was not reading.
    return last instanceof WatchMessage.Compacted compacted
        ? new WatchMessage.Compacted(watcher.id, registry.compactRevision(), compacted.revision())
        : last;
  }

  private Response startResponse(Watcher watcher, PendingBatch batch) {
    CachedEvents.Origin origin = Objects.requireNonNull(batch.cached).origin;
    long revision =
        batch.kind == Kind.PER_REVISION ? batch.event().revision() : origin.lastRevision();
    Response started = new Response(watcher, origin, revision);
    if (origin.chunk() != null) {
      started.remainingBytes = origin.chunk().revision().bytes();
    } else {
      List<EncodedEvent> events = batch.events;
      for (int i = batch.index; i < events.size() && events.get(i).revision() <= revision; i++) {
        started.remainingBytes += events.get(i).size();
      }
    }
    if (batch.kind == Kind.COALESCED) {
      batch.release();
      started.heldBytes = started.remainingBytes;
    }
    response = started;
    return started;
  }

  /** Returns the next message or part of a response, or null if its events are not in memory. */
  private @Nullable WatchMessage continueResponse(Response current, int maxBytes) {
    Watcher watcher = current.watcher;
    PendingBatch batch = watcher.pending;
    while (batch != null) {
      if (hasOtherEncoding(current, batch)) {
        return new WatchMessage.Aborted(current.revision);
      }
      if (current.offset < batch.event().size()) {
        if (batch.cached != null) {
          batch.cached.touch();
        }
        return current.messageBytes == 0
            ? startMessage(current, batch, maxBytes)
            : nextPart(current, batch, maxBytes);
      }
      current.offset -= batch.event().size(); // it was sent before an eviction
      advance(watcher, batch, 1);
      batch = watcher.pending;
    }
    if (watcher.state == WatcherState.VICTIM) {
      dispatcher.resume(watcher);
    }
    if (!watcher.isActive()) {
      if (current.messageBytes > 0) {
        return new WatchMessage.Aborted(current.revision);
      }
      response = null;
      return finishWatcher(watcher); // clients accept a cancellation in place of a fragment
    }
    return null;
  }

  /** Returns whether a compaction has removed {@code prev_kv} since the response was measured. */
  private static boolean hasOtherEncoding(Response current, PendingBatch batch) {
    long revision = batch.event().revision();
    return batch.cached != null
        && current.watcher.spec.prevKv()
        && (revision > current.origin.compactRevision())
            != (revision > batch.cached.origin.compactRevision());
  }

  /** Returns the next message if it is small enough, and otherwise announces its size. */
  private WatchMessage startMessage(Response current, PendingBatch batch, int maxBytes) {
    Watcher watcher = current.watcher;
    List<EncodedEvent> events = batch.events;
    long limit = watcher.spec.fragment() ? registry.limits.fragmentBytes() : Long.MAX_VALUE;
    long bytes = batch.event().size() - current.offset;
    int end = batch.index + 1;
    while (end < events.size()
        && bytes < current.remainingBytes
        && HEADER_BYTES + bytes + events.get(end).size() < limit) {
      bytes += events.get(end++).size();
    }
    List<EncodedEvent> available = events.subList(batch.index, end);
    boolean complete = bytes == current.remainingBytes;
    boolean fragment = !complete && watcher.spec.fragment();
    if ((complete || fragment) && bytes <= maxBytes && current.offset == 0) {
      countSent(available);
      onSent(current, bytes);
      advance(watcher, batch, available.size());
      return new WatchMessage.Events(
          watcher.id, current.revision, available, fragment, current.origin.publishedNanos());
    }
    long size;
    if (complete || fragment) {
      current.messageBytes = bytes;
      List<ByteString> fields = new ArrayList<>(available.size());
      available.forEach(event -> fields.add(event.field()));
      fields.set(0, fields.get(0).substring((int) current.offset));
      size = stream.sizer.applyAsLong(fields);
    } else {
      current.messageBytes = current.remainingBytes;
      size = Objects.requireNonNull(current.origin.chunk()).revision().size();
    }
    return new WatchMessage.Start(
        watcher.id, current.revision, fragment, size, current.origin.publishedNanos());
  }

  private WatchMessage nextPart(Response current, PendingBatch batch, int maxBytes) {
    List<ByteString> slices = new ArrayList<>();
    long wanted = Math.min(maxBytes, current.messageBytes);
    long bytes = 0;
    int index = batch.index;
    while (bytes < wanted && index < batch.events.size()) {
      ByteString field = batch.events.get(index).field();
      int end = (int) Math.min(field.size(), current.offset + wanted - bytes);
      slices.add(field.substring((int) current.offset, end));
      bytes += end - current.offset;
      current.offset = end % field.size();
      index += end / field.size();
    }
    countSent(batch.events.subList(batch.index, index));
    current.messageBytes -= bytes;
    onSent(current, bytes);
    advance(current.watcher, batch, index - batch.index);
    boolean last = current.messageBytes == 0;
    if (last && current.cancelRequested) {
      dispatcher.cancel(stream, current.watcher.id);
    }
    return new WatchMessage.Part(current.revision, slices, last);
  }

  private void countSent(List<EncodedEvent> events) {
    long count = 0;
    for (int i = 0; i < events.size(); i++) {
      count += events.get(i).count();
    }
    registry.counters.events.add(count);
  }

  private void onSent(Response current, long bytes) {
    bytesInTurn += bytes;
    current.remainingBytes -= bytes;
    if (current.remainingBytes == 0) {
      checkState(current.offset == 0, "a response has ended within an event");
      response = null;
    }
  }

  /**
   * Moves past events of a watcher's first batch. After its last, the watcher may read more. A
   * finished response must have ended by then, because that decides whether the watcher {@linkplain
   * Watcher#coalesces coalesces}.
   */
  private void advance(Watcher watcher, PendingBatch batch, int events) {
    batch.index += events;
    registry.counters.pendingEvents.add(-events);
    if (batch.remainingEvents() > 0) {
      return;
    }
    watcher.pending = batch.next;
    if (batch.next == null) {
      watcher.lastPending = null;
      if (watcher.state == WatcherState.UNSYNCED) {
        readAheadDivisor = Math.max(1, readAheadDivisor / 2);
        dispatcher.resume(watcher);
      }
    }
    batch.release();
  }

  /** Returns whether a response of this watcher has been sent in part. */
  boolean isSending(Watcher watcher) {
    return response != null && response.watcher == watcher;
  }

  /** Returns the size of a batch that the client is likely to take before it is evicted. */
  long readAheadBytes() {
    return registry.limits.maxBatchBytes() / readAheadDivisor;
  }

  boolean acceptsRequests() {
    return replies.size() + progress.size() < MAX_UNSENT_REPLIES
        && !(response != null && response.cancelRequested);
  }

  /** Returns whether everything has been sent. */
  boolean isIdle() {
    return response == null && !hasNext();
  }

  /** Returns the heap that only this stream holds. */
  long heldBytes() {
    return (long) REPLY_BYTES * (replies.size() + progress.size())
        + (response == null ? 0 : response.heldBytes);
  }

  /** Forgets what there is to send. The caller must also {@link #discard} each watcher. */
  void close() {
    transportWaiting = false;
    response = null;
    replies.clear();
    progress.clear();
    ready.clear();
    afterProgress.clear();
  }
}
