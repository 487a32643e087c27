package io.tidemark.it.history;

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
  /** What the response at {@code revision} showed of a key; a mod revision of 0 means absent. */
  private record Observed(long revision, long mod, long previousMod) {}

  private static final Observed NOTHING = new Observed(0, 0, 0);

  private final Map<String, Observed> byKey = new HashMap<>();
  private long successesOverFailures;

  /** The mod revision to expect for each of these keys. */
  synchronized Map<String, Long> choose(Collection<String> keys) {
    Map<String, Long> expected = new HashMap<>();
    boolean stale = successesOverFailures > 0;
    for (String key : keys) {
      Observed observed = byKey.getOrDefault(key, NOTHING);
      expected.put(key, stale ? observed.previousMod() : observed.mod());
      stale = false;
    }
    return expected;
  }

  /** Learns from the response to a write or a transaction. */
  synchronized void observe(KvRequest action, KvResult.Success done) {
    if (action instanceof KvRequest.Txn txn && !txn.expectedMods().isEmpty()) {
      successesOverFailures += done.changed() ? 1 : -1;
    }
    Map<String, Long> mods = new HashMap<>();
    if (done.changed()) {
      done.found().forEach(previous -> mods.put(previous.getKey().toStringUtf8(), 0L));
      action.puts().keySet().forEach(key -> mods.put(key, done.revision()));
    } else if (action instanceof KvRequest.Txn txn) {
      txn.expectedMods().keySet().forEach(key -> mods.put(key, 0L));
      for (KeyValue current : done.found()) {
        mods.put(current.getKey().toStringUtf8(), current.getModRevision());
      }
    }
    mods.forEach(
        (key, mod) -> {
          Observed before = byKey.getOrDefault(key, NOTHING);
          if (done.revision() > before.revision() && mod != before.mod()) {
            byKey.put(key, new Observed(done.revision(), mod, before.mod()));
          }
        });
  }
}
