package io.tidemark.raftcore.lease;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.lease.LeaseTable;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the lease changes that this member has applied and the renewals that it has served as the
 * leader. Thread-safe.
 */
public final class LeaseMetrics {
  private final LongAdder granted = new LongAdder();
  private final LongAdder revoked = new LongAdder();
  private final LongAdder expired = new LongAdder();
  private final LongAdder renewed = new LongAdder();
  private final BucketHistogram ttls = BucketHistogram.exponential(1, 2, 24);

  /** Creates the counters and registers the histogram of granted TTLs, in seconds. */
  public LeaseMetrics(MetricRegistry registry) {
    registry.register("etcd_debugging_lease_ttl_total", ttls);
  }

  /**
   * Records the lease changes of an applied entry. Called on the apply thread.
   *
   * @param leases the lease table after the entry
   */
  public void record(LeaseChanges changes, LeaseTable leases) {
    granted.add(changes.granted().size());
    revoked.add(changes.revoked());
    expired.add(changes.expired());
    for (long id : changes.granted()) {
      Lease lease = leases.find(id);
      if (lease != null) {
        ttls.observe(lease.ttlSeconds());
      }
    }
  }

  /** Records renewals of existing leases that this member served as the leader. */
  void recordRenewals(int leases) {
    renewed.add(leases);
  }

  /** Returns the number of leases granted since startup. */
  public long granted() {
    return granted.sum();
  }

  /** Returns the number of leases revoked since startup, including expired ones. */
  public long revoked() {
    return revoked.sum();
  }

  /** Returns the number of leases that expired since startup. */
  public long expired() {
    return expired.sum();
  }

  /** Returns the number of renewals that this member served as the leader since startup. */
  public long renewed() {
    return renewed.sum();
  }
}
