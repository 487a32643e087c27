package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Handles the requests of the watch streams of one shard. Confined to the dispatcher thread. */
final class WatchRequestHandler {
  static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
  static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";

  private final WatcherRegistry registry;
  private final WatchHistory watchHistory;
  private final ProgressNotifier progressNotifier;
  private final WatchPermissionChecker permissionChecker;
  private final long resumeIntervalNanos;
  private final LongSupplier nanoClock;
  private long nextSequence;

  WatchRequestHandler(
      WatcherRegistry registry,
      UnsyncedWatcherSyncer.Dependencies dependencies,
      ProgressNotifier progressNotifier,
      WatchPermissionChecker permissionChecker,
      LongSupplier nanoClock) {
    this.registry = registry;
    this.watchHistory = dependencies.watchHistory();
    this.resumeIntervalNanos = dependencies.limits().resumeInterval().toNanos();
    this.progressNotifier = progressNotifier;
    this.permissionChecker = permissionChecker;
    this.nanoClock = nanoClock;
  }

  /** Creates or rejects a watcher, and returns whether that leaves work for the dispatcher. */
  boolean create(WatchStream stream, WatchSpec spec) {
    String rejectionReason = rejectionReason(stream, spec);
    if (rejectionReason != null) {
      reject(stream, rejectionReason);
      return false;
    }
    long nowNanos = nanoClock.getAsLong();
    registry.compact(nowNanos);
    // Read the revision once for both the header and minRev, so that the watcher receives exactly
    // the events after the header's revision.
    long revision = watchHistory.revision();
    long start = spec.startRevision();
    long id = spec.watchId() == 0 ? stream.watchers.allocateId() : spec.watchId();
    long minRev = start == 0 ? revision + 1 : start;
    Watcher watcher = new Watcher(stream, id, spec, nextSequence++, minRev);
    watcher.raiseMinProgressRevision(Math.max(start, revision));
    int overtaken = stream.sendQueue().dropProgressAll();
    if (overtaken > 0) {
      progressNotifier.defer(stream, overtaken);
    }
    stream.sendQueue().enqueueControl(new WatchMessage.Created(id, revision));
    stream.watchers.add(watcher, revision);
    permissionChecker.add(stream);
    if (start > 0 && start < watchHistory.compactRevision()) {
      registry.cancelCompacted(watcher);
      return true;
    }
    registry.placeWatcher(watcher, minRev);
    boolean unsynced = watcher.state == WatcherState.UNSYNCED;
    // etcd's Go client resumes the watchers of a stream one after the other. Together, they share
    // a scan of the history, and their events share a write to the socket.
    if (unsynced && stream.watchers.recordResume(nowNanos, resumeIntervalNanos)) {
      registry.unsynced().defer(watcher, nowNanos + resumeIntervalNanos);
    }
    if (spec.progressNotify()) {
      progressNotifier.add(stream, nowNanos);
    }
    return unsynced || overtaken > 0 || spec.progressNotify();
  }

  void reject(WatchStream stream, String reason) {
    stream.sendQueue().enqueueControl(new WatchMessage.Rejected(reason, watchHistory.revision()));
  }

  /** Cancels a watcher, and returns whether that leaves work for the dispatcher. */
  boolean cancel(WatchStream stream, long watchId) {
    Watcher watcher = stream.watchers.remove(watchId);
    if (watcher == null) {
      return false;
    }
    boolean heldBackProgress = !watcher.canReportProgress(registry.notifiedRevision());
    stream.memory.tryResize(stream.watchers.bytes());
    registry.cancel(watcher);
    stream
        .sendQueue()
        .enqueueCanceled(
            new WatchMessage.Canceled(watchId, watchHistory.revision()), watcher.queueIfPresent());
    return heldBackProgress;
  }

  void progressAll(WatchStream stream) {
    progressNotifier.request(stream, watchHistory.revision(), nanoClock.getAsLong());
  }

  /** Has the dispatcher cancel the watchers of a closed stream, and then run {@code onDone}. */
  void closeStream(WatchStream stream, Runnable onDone) {
    progressNotifier.remove(stream);
    permissionChecker.remove(stream);
    List<Watcher> watchers = new ArrayList<>();
    stream.watchers.forEach(watchers::add);
    registry.transitions.add(
        watchers,
        registry::cancel,
        () -> {
          stream.memory.tryResize(0);
          onDone.run();
        });
  }

  private static @Nullable String rejectionReason(WatchStream stream, WatchSpec spec) {
    KeyRange range = spec.range();
    if (spec.startRevision() < 0) {
      return COMPACTED;
    }
    if (range.isEmpty()) {
      return EMPTY_RANGE;
    }
    if (spec.watchId() != 0 && stream.watchers.isIdInUse(spec.watchId())) {
      return DUPLICATE_ID;
    }
    String denial = stream.authorizer.denialReason(range);
    if (denial == null
        && !stream.memory.tryResize(stream.watchers.bytes() + Watcher.bytes(range))) {
      return WatcherMemory.EXHAUSTED;
    }
    return denial;
  }
}
