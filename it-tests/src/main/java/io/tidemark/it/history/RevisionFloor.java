package io.tidemark.it.history;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The largest revision that any answer had shown before a moment. Immutable. */
final class RevisionFloor {
  private final NavigableMap<Long, Long> knownByEnd = new TreeMap<>();

  RevisionFloor(List<KvOperation> operations) {
    List<KvOperation> byEnd =
        operations.stream()
            .filter(kvOperation -> kvOperation.result().success().isPresent())
            .sorted(Comparator.comparingLong(KvOperation::endNanos))
            .toList();
    long known = 0;
    for (KvOperation kvOperation : byEnd) {
      known = Math.max(known, kvOperation.result().success().orElseThrow().revision());
      knownByEnd.put(kvOperation.endNanos(), known);
    }
  }

  /** 0 when nothing had been answered. */
  long before(long nanos) {
    Map.Entry<Long, Long> entry = knownByEnd.lowerEntry(nanos);
    return entry == null ? 0 : entry.getValue();
  }
}
