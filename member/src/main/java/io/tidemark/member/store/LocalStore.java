package io.tidemark.member.store;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.StorageStats;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.lease.LeaseTable;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.standby.Standby;
import io.tidemark.watch.history.HistorySource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Read access to the state that this member has applied. It stays valid when a snapshot replaces
 * the store. Thread-safe; only {@link #storageStats} blocks.
 */
public interface LocalStore extends HistorySource {
  /**
   * Opens a view whose keys may be shown, or returns null while a standby loads a snapshot. A plain
   * {@link #view} can then have gaps and parts of revisions, so it serves only the other tables.
   */
  @Nullable ReadView completeView();

  /** Returns the revision that a {@link #completeView} would have now, or 0 if there is none. */
  long completeRevision();

  /** Runs a listener on the apply thread whenever a standby fences this cluster. */
  void onFenced(Runnable listener);

  /** Returns the logical size of the store in bytes. */
  long logicalBytes();

  /** Holds back physical compaction until the caller closes the hold. */
  CompactionHold holdCompaction();

  /** Opens a view with the history that a hold keeps, unless a snapshot has replaced the store. */
  ReadView view(CompactionHold hold);

  /** Returns RocksDB's statistics, which restart when a snapshot is installed. */
  StorageStats storageStats();

  /** Returns the auth store. The instance stays the same when a snapshot is installed. */
  AuthStore authStore();

  /** Returns the leases as of the last applied entry. */
  LeaseTable leases();

  /** Returns the quotas of prefixes as of the last applied entry. */
  QuotaTable quotas();

  /** Returns whether the cluster is a standby as of the last applied entry. */
  Standby standby();

  /** Returns the members as of the last applied entry. */
  List<Member> members();

  /** Returns the bytes of long keys that RocksDB kept in memory a second ago. */
  long longKeyBytes();

  /** Returns how many applied commands shared their log entry with an earlier one. */
  long batchedCommands();

  /** Returns the active alarms as of the last applied entry. */
  ActiveAlarms alarms();

  /** Returns the feature level and the downgrade status as of the last applied entry. */
  ClusterVersion clusterVersion();

  /**
   * Returns the counts of KV operations since startup. Installing a snapshot does not reset them.
   */
  KvCounters counters();

  /** Returns the watchdog of the apply thread. */
  ApplyWatchdog watchdog();

  /** Returns the number of open read views. */
  long openViews();

  /** Returns the number of views that are pinned for clients. */
  int pinnedViews();

  /** Returns an estimate of the compacted bytes that pinned views keep on disk. */
  long pinnedBytes();

  /**
   * Returns a future that completes once the history compacted at {@code revision} has been removed
   * from disk.
   */
  CompletableFuture<Void> physicalCompaction(long revision);
}
