package io.tidemark.server.standby;

import com.google.common.collect.Comparators;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.lease.Lease;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** Copies what a watch does not show: leases, users and roles, and compactions. Blocks. */
record Reconciler(LocalCluster local) {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * Asking for the revision of users and roles, or for alarms, adds an entry to the log of etcd.
   */
  private static final Duration USERS_INTERVAL = Duration.ofSeconds(5);

  /** A round lists all leases, so many of them lengthen the pause after it, by this factor. */
  private static final int PAUSE_TO_WORK_RATIO = 10;

  private static final int LEASES_PER_ENTRY = 2048;

  /** A round reads the TTLs of this many known leases again, whose IDs may have been reused. */
  private static final int SAMPLED_LEASES = 32;

  /** Returns the leader's work, which repeats the methods of this class. */
  LeaderTask.Work repeating(SourceSnapshots snapshots) {
    return (source, checkpoint) -> {
      long usersDueNanos = System.nanoTime();
      while (true) {
        StandbyCommand.Source identity = source.identify();
        Duration pause = INTERVAL;
        if (!local.standby().isLoading()) {
          boolean due = System.nanoTime() - usersDueNanos >= 0;
          if (due) {
            usersDueNanos = System.nanoTime() + USERS_INTERVAL.toNanos();
            local.propose(StandbyCommand.newBuilder().setSource(identity));
            levelUsers(source, snapshots);
          }
          followCompaction(source);
          Duration listing = levelLeases(source, false);
          pause = Comparators.max(pause, listing.multipliedBy(PAUSE_TO_WORK_RATIO));
          if (due) {
            var unused = Fence.of(local, source).isRaised(); // reports that of another standby
          }
        }
        checkpoint.run();
        local.pause(pause);
        checkpoint.run();
      }
    };
  }

  /** Copies the users and roles if they have changed. Only a snapshot has the password hashes. */
  void levelUsers(SourceConnection source, SourceSnapshots snapshots) throws IOException {
    AuthStatusResponse status = source.authStatus();
    if (isBehind(status.getAuthRevision(), status.getEnabled())) {
      try (SnapshotContents snapshot = snapshots.download(source, "users or roles have changed")) {
        copyUsers(snapshot);
      }
    }
    if (isBehind(status.getAuthRevision(), status.getEnabled())) {
      throw new StandbyException("the source's snapshot lacks the last change of users or roles");
    }
  }

  private boolean isBehind(long revision, boolean enabled) {
    AuthState copied = local.store().authStore().state();
    return revision > copied.revision()
        || (revision == copied.revision() && enabled && !copied.isEnabled());
  }

  void copyUsers(SnapshotContents snapshot) throws IOException {
    StandbyCommand.Auth auth = snapshot.auth();
    if (isBehind(auth.getRevision(), auth.getEnabled())) {
      local.propose(StandbyCommand.newBuilder().setAuth(auth));
    }
  }

  /** Adds the leases of a snapshot. Those that it lacks may still have keys here. */
  void copyLeases(SnapshotContents snapshot) throws IOException {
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
  Duration levelLeases(SourceConnection source, boolean allTtls) {
    long startNanos = System.nanoTime();
    Set<Long> ended = new HashSet<>();
    local.store().leases().forEach((id, lease) -> ended.add(id));
    var unused = source.revision(); // the list is not linearizable by itself
    List<Long> lookups = new ArrayList<>();
    List<Long> listed = source.leaseIds();
    for (long id : listed) {
      boolean sampled = ThreadLocalRandom.current().nextInt(listed.size()) < SAMPLED_LEASES;
      if (!ended.remove(id) || allTtls || sampled) {
        lookups.add(id);
      }
    }
    Duration listing = Duration.ofNanos(System.nanoTime() - startNanos);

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
    Lease copied = local.store().leases().find(lease.getID());
    return lease.getTTL() > 0 && (copied == null || copied.ttlSeconds() != lease.getTTL());
  }

  private void propose(StandbyCommand.Leases.Builder changes) {
    local.propose(StandbyCommand.newBuilder().setLeases(changes));
  }

  /** No call returns the compact revision cheaply, so this searches for the oldest readable one. */
  private void followCompaction(SourceConnection source) {
    long compacted = Math.max(1, local.store().compactRevision());
    long readable = Math.min(local.completeRevision(), source.revision());
    if (readable <= compacted || !source.isCompacted(compacted)) {
      return;
    }
    while (readable - compacted > 1) {
      long middle = compacted + (readable - compacted) / 2;
      if (source.isCompacted(middle)) {
        compacted = middle;
      } else {
        readable = middle;
      }
    }
    local.propose(StandbyCommand.newBuilder().setCompact(readable));
  }
}
