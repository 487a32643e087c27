package io.tidemark.tools.chaos.history;

import io.tidemark.api.mvccpb.KeyValue;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Chooses the mod revisions that a workload's transactions compare with, so that about half of them
 * succeed whatever the contention. Comparisons use the newest mod revision that any client has seen
 * of the key. While successes outnumber failures, one comparison of each transaction uses the key's
 * previous mod revision instead, which only a stale replica would accept. Thread-safe.
 */
final class CompareRevisionChooser {
  /**
   * A key's mod revision (0 if absent) as seen in the response at {@code revision}, and the mod
   * revision seen before it.
   */
  private record Observed(long revision, long modRevision, long previousModRevision) {}

  private static final Observed UNOBSERVED = new Observed(0, 0, 0);

  private final Map<String, Observed> byKey = new HashMap<>();
  private long successesOverFailures;

  /** Returns the mod revision to compare with for each key. */
  synchronized Map<String, Long> choose(Collection<String> keys) {
    Map<String, Long> expected = new HashMap<>();
    boolean stale = successesOverFailures > 0;
    for (String key : keys) {
      Observed observed = byKey.getOrDefault(key, UNOBSERVED);
      expected.put(key, stale ? observed.previousModRevision() : observed.modRevision());
      stale = false;
    }
    return expected;
  }

  /** Updates the observed mod revisions from the response to a write or a transaction. */
  synchronized void observe(KvRequest kvRequest, KvResult.Success success) {
    if (kvRequest instanceof KvRequest.Txn txn && !txn.expectedModRevisions().isEmpty()) {
      successesOverFailures += success.changed() ? 1 : -1;
    }
    Map<String, Long> modRevisions = new HashMap<>();
    if (success.changed()) {
      success.kvs().forEach(previous -> modRevisions.put(previous.getKey().toStringUtf8(), 0L));
      kvRequest.puts().keySet().forEach(key -> modRevisions.put(key, success.revision()));
    } else if (kvRequest instanceof KvRequest.Txn txn) {
      txn.expectedModRevisions().keySet().forEach(key -> modRevisions.put(key, 0L));
      for (KeyValue current : success.kvs()) {
        modRevisions.put(current.getKey().toStringUtf8(), current.getModRevision());
      }
    }
    modRevisions.forEach((key, modRevision) -> {
      Observed before = byKey.getOrDefault(key, UNOBSERVED);
      if (success.revision() > before.revision() && modRevision != before.modRevision()) {
        byKey.put(key, new Observed(success.revision(), modRevision, before.modRevision()));
      }
    });
  }
}
