package io.tidemark.member.lease;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.lease.LeaseTable;

/**
 * Counts the lease changes that this member has applied and the renewals that it has served as the
 * leader. Thread-safe.
 */
public final class LeaseMetrics {
  private final Counter granted;
  private final Counter revoked;
  private final Counter expired;
  private final Counter renewed;
  private final BucketHistogram ttls = BucketHistogram.exponential(1, 2, 24);

  /** Registers the metrics in the member's registry. */
  public LeaseMetrics(MetricRegistry registry) {
    granted = registry.counter("etcd_debugging_lease_granted_total");
    revoked = registry.counter("etcd_debugging_lease_revoked_total");
    expired = registry.counter("etcd_debugging_server_lease_expired_total");
    renewed = registry.counter("etcd_debugging_lease_renewed_total");
    registry.register("etcd_debugging_lease_ttl_total", ttls);
  }

  /**
   * Records the lease changes of an applied entry. Called on the apply thread.
   *
   * @param leases the lease table after the entry
   */
  public void record(LeaseChanges changes, LeaseTable leases) {
    granted.inc(changes.granted().size());
    revoked.inc(changes.revoked().size());
    expired.inc(changes.expired());
    for (long id : changes.granted()) {
      Lease lease = leases.find(id);
      if (lease != null) {
        ttls.observe(lease.ttlSeconds());
      }
    }
  }

  /** Records renewals of existing leases that this member served as the leader. */
  void recordRenewals(int leases) {
    renewed.inc(leases);
  }
}
