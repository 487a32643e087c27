package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStreamRequest;
import io.tidemark.watch.queue.WatchSendQueue;
import org.jspecify.annotations.Nullable;

/** Carries out one stream's requests. Thread: dispatcher. */
final class WatchRequestHandler {
  static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
  static final String TOO_MANY = "etcdserver: too many requests";
  static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";

  /** Pause between two answers by single watchers of one stream. */
  private static final long OWN_PROGRESS_PAUSE_NANOS = 100_000_000;

  private final WatcherRegistry roster;
  private final WatchHistory history;
  private final WatchCounters counters;
  private final ProgressNotifier ticks;
  private final WatchPermissionChecker permissions;
  private final long watcherBytesMax;
  private long serials;

  /** Of all watchers whose ids are taken, ended ones included. */
  private long watcherBytes;

  WatchRequestHandler(
      WatcherRegistry roster,
      UnsyncedWatcherSyncer.Dependencies work,
      ProgressNotifier ticks,
      WatchPermissionChecker permissions) {
    this.roster = roster;
    this.history = work.history();
    this.counters = work.counters();
    this.watcherBytesMax = work.limits().watcherBytesMax();
    this.ticks = ticks;
    this.permissions = permissions;
  }

  void handle(WatchStream stream, WatchStreamRequest request, long nowNanos) {
    request.on(new RequestVisitor(stream, nowNanos));
  }

  /** Ends a closed stream's watchers. */
  void close(WatchStream stream) {
    stream.watchers.forEach(roster::end);
    watcherBytes -= stream.watchers.release();
    ticks.remove(stream);
    permissions.remove(stream);
  }

  private final class RequestVisitor implements WatchStreamRequest.Visitor {
    private final WatchStream stream;
    private final StreamWatchers watchers;
    private final WatchSendQueue outbox;
    private final long nowNanos;

    RequestVisitor(WatchStream stream, long nowNanos) {
      this.stream = stream;
      this.watchers = stream.watchers;
      this.outbox = stream.outbox();
      this.nowNanos = nowNanos;
    }

    @Override
    public void create(WatchStreamRequest.Create request) {
      WatchSpec spec = request.spec();
      // One reading serves the header and the start: the watcher covers exactly what comes after.
      long revision = history.revision();
      String refusal = refusal(spec);
      if (refusal != null) {
        outbox.control(new WatchMessage.Rejected(refusal, revision));
        return;
      }
      long start = spec.startRevision();
      long id = spec.watchId() == 0 ? watchers.freeId() : spec.watchId();
      long next = start == 0 ? revision + 1 : start;
      Watcher watcher = new Watcher(stream, id, spec, serials++, next);
      watcher.readyFrom(Math.max(start, revision));
      outbox.created(new WatchMessage.Created(id, revision));
      watchers.add(watcher, revision);
      permissions.add(stream);
      watcherBytes += watcher.bytes();
      roster.compact(history.compactRevision());
      if (start > 0 && start < roster.compacted()) {
        roster.endCompacted(watcher);
        return;
      }
      roster.settle(watcher, next);
      if (spec.progressNotify()) {
        ticks.add(stream, nowNanos);
      }
    }

    private @Nullable String refusal(WatchSpec spec) {
      KeyRange range = spec.range();
      if (spec.startRevision() < 0) {
        return COMPACTED;
      }
      if (range.isEmpty()) {
        return EMPTY_RANGE;
      }
      if (spec.watchId() != 0 && watchers.used(spec.watchId())) {
        return DUPLICATE_ID;
      }
      if (watcherBytes + Watcher.bytes(range) > watcherBytesMax) {
        return TOO_MANY;
      }
      // Permissions may have changed while the request was queued.
      return stream.authorizer.denial(range);
    }

    @Override
    public void reject(WatchStreamRequest.Reject request) {
      outbox.control(new WatchMessage.Rejected(request.reason(), history.revision()));
    }

    @Override
    public void cancel(WatchStreamRequest.Cancel request) {
      Watcher watcher = watchers.remove(request.watchId());
      if (watcher != null) {
        watcherBytes -= watcher.bytes();
        roster.end(watcher);
        outbox.canceled(
            new WatchMessage.Canceled(watcher.id, history.revision()), watcher.queueIfMade());
      }
    }

    @Override
    public void progress(WatchStreamRequest.Progress request) {
      long dispatched = roster.dispatched();
      if (watchers.active() > 0 && watchers.progressHolds(dispatched)) {
        counters.progressAnswered.increment();
        outbox.progressOfAll(dispatched);
        return;
      }
      counters.progressSilent.increment();
      if (watchers.takeOwnProgressTurn(nowNanos, OWN_PROGRESS_PAUSE_NANOS)) {
        watchers.forEach(
            watcher -> {
              if (watcher.progressHolds(dispatched)) {
                outbox.progress(watcher.queue(), dispatched);
              }
            });
      }
    }
  }
}
