package io.tidemark.tools.chaos.history;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * For any point in time, the highest revision that a completed operation had observed. This is the
 * lower bound that linearizability places on later operations. Immutable.
 */
final class RevisionFloor {
  private final NavigableMap<Long, Long> maxRevisionByEndNanos = new TreeMap<>();

  RevisionFloor(List<KvOperation> operations) {
    List<KvOperation> byEnd =
        operations.stream()
            .filter(kvOperation -> kvOperation.result().success().isPresent())
            .sorted(Comparator.comparingLong(KvOperation::endNanos))
            .toList();
    long maxRevision = 0;
    for (KvOperation kvOperation : byEnd) {
      maxRevision = Math.max(maxRevision, kvOperation.result().success().orElseThrow().revision());
      maxRevisionByEndNanos.put(kvOperation.endNanos(), maxRevision);
    }
  }

  /**
   * Returns the highest revision in any response received before {@code nanos}, or 0 if there was
   * none.
   */
  long before(long nanos) {
    Map.Entry<Long, Long> entry = maxRevisionByEndNanos.lowerEntry(nanos);
    return entry == null ? 0 : entry.getValue();
  }
}
