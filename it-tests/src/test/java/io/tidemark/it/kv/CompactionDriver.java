package io.tidemark.it.kv;

import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.it.client.CallResult;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.client.WatchProbe;
import io.tidemark.it.harness.ReplicaStates;
import java.util.List;

/**
 * Compacts at every tick to the revision that was current at the one before, but never beyond what
 * a witness, a watch from the first revision on, has seen: its events stay the whole history. The
 * ticking thread owns it; any thread may ask how far it came.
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

  /** The newest revision that was compacted. */
  long compactRevision() {
    return compactRevision;
  }

  /** Why the last refused compaction was; empty when none was. */
  String lastError() {
    return lastError;
  }

  private static long lastSeenRevision(WatchProbe historyWatch) {
    List<Event> events = historyWatch.events(0);
    return events.isEmpty() ? 0 : events.get(events.size() - 1).getKv().getModRevision();
  }
}
