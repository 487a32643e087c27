package io.tidemark.member.propose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The batches in flight, by sequence number. */
final class InFlightBatches {
  private final Map<Long, ProposalBatch> bySequence = new LinkedHashMap<>();
  private long bytes;

  void add(ProposalBatch batch) {
    bySequence.put(batch.id.sequence(), batch);
    bytes += batch.bytes;
  }

  void remove(ProposalBatch batch) {
    if (bySequence.remove(batch.id.sequence(), batch)) {
      bytes -= batch.bytes;
    }
  }

  /** Returns the batch with the lowest sequence number, or null if there is none. */
  @Nullable ProposalBatch oldest() {
    return bySequence.isEmpty() ? null : bySequence.values().iterator().next();
  }

  @Nullable ProposalBatch get(long sequence) {
    return bySequence.get(sequence);
  }

  /** Returns a copy, so that batches may be removed during iteration. */
  List<ProposalBatch> all() {
    return List.copyOf(bySequence.values());
  }

  int count() {
    return bySequence.size();
  }

  /** Returns the number of commands whose callers are still waiting. */
  int commandCount() {
    int commands = 0;
    for (ProposalBatch batch : bySequence.values()) {
      commands += batch.waiters;
    }
    return commands;
  }

  long bytes() {
    return bytes;
  }
}
