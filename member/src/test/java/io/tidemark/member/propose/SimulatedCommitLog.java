package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.CommandObserver;
import io.tidemark.statemachine.EntryApplier;
import io.tidemark.statemachine.ProposalDeduplicator;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.kv.KvCounters;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The committed entries of a cluster, applied by the real state machine to a real store. Applying
 * is deterministic, so one store stands for those of all members.
 */
final class SimulatedCommitLog {
  /** An entry has room for few transactions, and few results are stored for a duplicate. */
  static final FeatureLevel LEVEL = withLowLimits(FeatureLevel.BASELINE);

  private final MvccStore store;
  private EntryApplier applier;
  private long index;

  SimulatedCommitLog(MvccStore store) {
    this.store = store;
    this.applier = load(store);
  }

  private static FeatureLevel withLowLimits(FeatureLevel level) {
    ApplyLimits limits = level.limits();
    return new FeatureLevel(
        level.number(),
        level.release(),
        level.commandKinds(),
        new ApplyLimits(
            limits.maxResponseBytes(),
            limits.maxSupersededBytes(),
            limits.maxKeptValueBytes(),
            limits.maxScannedKeys(),
            limits.maxExpiredKeys(),
            /* maxStoredResultBytes= */ 100,
            limits.maxLeaseTtlSeconds(),
            /* maxOperations= */ 2,
            limits.maxVisitedKeys()));
  }

  private static EntryApplier load(MvccStore store) {
    return new EntryApplier(
        store,
        new InitialCluster(1, List.of()),
        new AuthStore(),
        new SupportedLevels(List.of(LEVEL)),
        new KvCounters(),
        CommandObserver.NONE);
  }

  AppliedEntry commit(ByteString entry) {
    return applier.apply(1, ++index, entry);
  }

  /** Leaves the deduplicator with only what the store holds, as the install of a snapshot does. */
  void reload() {
    applier = load(store);
  }

  Optional<List<CommandResult>> storedResults(BatchId id) {
    try (ReadView view = store.view()) {
      return ProposalDeduplicator.results(view, id);
    }
  }

  @Nullable KeyValue get(ByteString key) {
    try (ReadView view = store.view()) {
      return view.get(key, view.revision());
    }
  }
}
