package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStreamRequest;
import io.tidemark.watch.queue.WatchSendQueue;
import org.jspecify.annotations.Nullable;

/**
 * Handles the create, cancel and progress requests of watch streams. Confined to the dispatcher
 * thread.
 */
final class WatchRequestHandler {
  static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

  static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";

  /** The minimum interval between two rounds of per-watcher progress responses on one stream. */
  private static final long MIN_PER_WATCHER_PROGRESS_INTERVAL_NANOS = 100_000_000;

  private final WatcherRegistry registry;
  private final WatchHistory watchHistory;
  private final WatchCounters counters;
  private final ProgressNotifier progressNotifier;
  private final WatchPermissionChecker permissionChecker;

  private final long resumeIntervalNanos;
  private long nextSequence;

  WatchRequestHandler(
      WatcherRegistry registry,
      UnsyncedWatcherSyncer.Dependencies dependencies,
      ProgressNotifier progressNotifier,
      WatchPermissionChecker permissionChecker) {
    this.registry = registry;
    this.watchHistory = dependencies.watchHistory();
    this.counters = dependencies.counters();

    this.resumeIntervalNanos = dependencies.limits().resumeInterval().toNanos();
    this.progressNotifier = progressNotifier;
    this.permissionChecker = permissionChecker;
  }

  void handle(WatchStream stream, WatchStreamRequest request, long nowNanos) {
    request.accept(new RequestVisitor(stream, nowNanos));
  }

  /** Cancels the watchers of a closed stream and releases their resources. */
  void closeStream(WatchStream stream) {
    stream.watchers.forEach(registry::cancel);
    stream.memory.tryResize(0);
    progressNotifier.remove(stream);
    permissionChecker.remove(stream);
  }

  private final class RequestVisitor implements WatchStreamRequest.Visitor {
    private final WatchStream stream;
    private final StreamWatchers watchers;
    private final WatchSendQueue sendQueue;
    private final long nowNanos;

    RequestVisitor(WatchStream stream, long nowNanos) {
      this.stream = stream;
      this.watchers = stream.watchers;
      this.sendQueue = stream.sendQueue();
      this.nowNanos = nowNanos;
    }

    @Override
    public void create(WatchStreamRequest.Create request) {
      WatchSpec spec = request.spec();
      // Read the revision once for both the header and minRev, so that the watcher receives exactly
      // the events after the header's revision.
      long revision = watchHistory.revision();
      String rejectionReason = rejectionReason(spec);
      if (rejectionReason != null) {
        sendQueue.enqueueControl(new WatchMessage.Rejected(rejectionReason, revision));
        return;
      }
      long start = spec.startRevision();
      long id = spec.watchId() == 0 ? watchers.allocateId() : spec.watchId();
      long minRev = start == 0 ? revision + 1 : start;
      Watcher watcher = new Watcher(stream, id, spec, nextSequence++, minRev);
      watcher.raiseMinProgressRevision(Math.max(start, revision));
      sendQueue.enqueueCreated(new WatchMessage.Created(id, revision));
      watchers.add(watcher, revision);
      permissionChecker.add(stream);

      registry.compact(watchHistory.compactRevision());
      if (start > 0 && start < registry.compactRevision()) {
        registry.cancelCompacted(watcher);
        return;
      }
      registry.placeWatcher(watcher, minRev);
      // etcd's Go client resumes the watchers of a stream one after the other. Together, they share
      // a scan of the history, and their events share a write to the socket.
      if (watcher.state == WatcherState.UNSYNCED
          && watchers.recordResume(nowNanos, resumeIntervalNanos)) {
        registry.unsynced().defer(watcher, nowNanos + resumeIntervalNanos);
      }
      if (spec.progressNotify()) {
        progressNotifier.add(stream, nowNanos);
      }
    }

    private @Nullable String rejectionReason(WatchSpec spec) {
      KeyRange range = spec.range();
      if (spec.startRevision() < 0) {
        return COMPACTED;
      }
      if (range.isEmpty()) {
        return EMPTY_RANGE;
      }
      if (spec.watchId() != 0 && watchers.isIdInUse(spec.watchId())) {
        return DUPLICATE_ID;
      }

      // Permissions may have changed while the request was queued.
      String denial = stream.authorizer.denialReason(range);
      if (denial == null && !stream.memory.tryResize(watchers.bytes() + Watcher.bytes(range))) {
        return WatcherMemory.EXHAUSTED;
      }
      return denial;
    }

    @Override
    public void reject(WatchStreamRequest.Reject request) {
      sendQueue.enqueueControl(
          new WatchMessage.Rejected(request.reason(), watchHistory.revision()));
    }

    @Override
    public void cancel(WatchStreamRequest.Cancel request) {
      Watcher watcher = watchers.remove(request.watchId());
      if (watcher != null) {
        stream.memory.tryResize(watchers.bytes());
        registry.cancel(watcher);
        sendQueue.enqueueCanceled(
            new WatchMessage.Canceled(watcher.id, watchHistory.revision()),
            watcher.queueIfPresent());
      }
    }

    @Override
    public void progressAll(WatchStreamRequest.Progress request) {
      long notifiedRevision = registry.notifiedRevision();
      if (watchers.activeCount() > 0 && watchers.canReportProgress(notifiedRevision)) {
        counters.progressAllSent.increment();
        sendQueue.enqueueProgressAll(notifiedRevision);
        return;
      }
      counters.progressAllSkipped.increment();
      if (watchers.tryAcquirePerWatcherProgress(
          nowNanos, MIN_PER_WATCHER_PROGRESS_INTERVAL_NANOS)) {
        watchers.forEach(
            watcher -> {
              if (watcher.canReportProgress(notifiedRevision)) {
                sendQueue.enqueueProgress(watcher.queue(), notifiedRevision);
              }
            });
      }
    }
  }
}
