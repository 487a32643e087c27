package io.tidemark.standby.copy;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.statemachine.lease.Lease;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Copies the leases of the source, and none of their keys. Blocks. */
public record LeaseCopier(SourceConnection source) {
  private static final int LEASES_PER_ENTRY = 2048;

  /** A round reads the TTLs of this many known leases again, whose IDs may have been reused. */
  private static final int SAMPLED_LEASES = 32;

  /** Adds the leases of a snapshot. Those that it lacks may still have keys here. */
  void copy(SnapshotContents snapshot) throws IOException {
    List<LeaseGrantRequest> leases = new ArrayList<>();
    snapshot.forEachLease(lease -> {
      leases.add(lease);
      if (leases.size() == LEASES_PER_ENTRY) {
        grant(leases);
        leases.clear();
      }
    });
    grant(leases);
  }

  /**
   * Adds and removes leases, and returns the time that it took to list them.
   *
   * @param allTtls whether to read the TTLs of all known leases, and not of a sample
   */
  public Duration level(boolean allTtls) {
    LocalCluster local = source.local();
    long startNanos = local.nanoTime();
    Set<Long> ended = new HashSet<>();
    local.store().leases().forEach((id, lease) -> ended.add(id));
    var unused = source.revision(); // the list is not linearizable by itself
    List<Long> lookups = new ArrayList<>();
    List<Long> listed = source.member().leaseIds();
    for (long id : listed) {
      // Another sample in each round.
      boolean sampled =
          Math.floorMod(Hashing.murmur3_32_fixed().hashLong(id ^ startNanos).asInt(), listed.size())
              < SAMPLED_LEASES;
      if (!ended.remove(id) || allTtls || sampled) {
        lookups.add(id);
      }
    }
    Duration listing = Duration.ofNanos(local.nanoTime() - startNanos);

    for (List<Long> ids : Lists.partition(lookups, LEASES_PER_ENTRY)) {
      grant(source.leases(ids));
    }
    if (!ended.isEmpty()) {
      local.awaitRevision(source.revision()); // their keys go first
    }
    for (List<Long> ids : Iterables.partition(ended, LEASES_PER_ENTRY)) {
      propose(StandbyCommand.Leases.newBuilder().addAllRevoked(ids));
    }
    return listing;
  }

  private void grant(List<LeaseGrantRequest> leases) {
    List<LeaseGrantRequest> changed = leases.stream().filter(this::differs).toList();
    if (!changed.isEmpty()) {
      propose(StandbyCommand.Leases.newBuilder().addAllGranted(changed));
    }
  }

  private boolean differs(LeaseGrantRequest lease) {
    Lease copied = source.local().store().leases().find(lease.getID());
    return lease.getTTL() > 0 && (copied == null || copied.ttlSeconds() != lease.getTTL());
  }

  private void propose(StandbyCommand.Leases.Builder changes) {
    source.local().propose(StandbyCommand.newBuilder().setLeases(changes));
  }
}
