package io.tidemark.it.kv;

import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ReplicaStates;
import java.util.List;

/**
 * Compacts on each tick to the revision that was current at the previous tick. Never compacts
 * beyond the last event that {@code historyWatch} has received, so that this watch records the
 * complete history.
 *
 * <p>Only one thread may call {@link #tick}; the getters are thread-safe.
 */
final class CompactionDriver {
  private final MemberClient member;
  private final WatchProbe historyWatch;
  private long nextTarget;
  private volatile long compactRevision;
  private volatile String lastError = "";

  CompactionDriver(MemberClient member, WatchProbe historyWatch) {
    this.member = member;
    this.historyWatch = historyWatch;
  }

  void tick() {
    long target = Math.min(nextTarget, lastSeenRevision(historyWatch));
    if (target > compactRevision) {
      CallResult<CompactionResponse> attempt = member.compact(target);
      if (attempt.isSuccess()) {
        compactRevision = target;
      } else {
        lastError = attempt.describe();
      }
    }
    nextTarget = ReplicaStates.localRevision(member);
  }

  /** Returns the revision of the last successful compaction. */
  long compactRevision() {
    return compactRevision;
  }

  /** Returns the error of the last failed compaction, or an empty string if none has failed. */
  String lastError() {
    return lastError;
  }

  private static long lastSeenRevision(WatchProbe historyWatch) {
    List<Event> events = historyWatch.events(0);
    return events.isEmpty() ? 0 : events.get(events.size() - 1).getKv().getModRevision();
  }
}
