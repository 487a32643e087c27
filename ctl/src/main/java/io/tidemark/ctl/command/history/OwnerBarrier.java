package io.tidemark.ctl.command.history;

import io.tidemark.values.Dependent;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides when a revert must let Kubernetes see the objects that it has written so far.
 *
 * <p>The garbage collector watches each kind separately, so it can see a Pod before a ReplicaSet of
 * the same transaction. It then examines that ReplicaSet, remembers its Deployment as deleted, and
 * deletes it without asking again. An owner that has no owner itself is safe, and must not be alone
 * for long, or its controller would replace the dependents. Not thread-safe.
 */
final class OwnerBarrier {
  static final Duration WAIT = Duration.ofSeconds(1);

  /** The dependents that were created since the last wait. */
  private final Set<String> recent = new HashSet<>();

  /** Records the next change, and returns whether to write the earlier ones and wait before it. */
  boolean isNeededBefore(KeyRevert change) {
    Dependent created = change.createdDependent();
    if (created == null) {
      return false;
    }
    boolean isNeeded = !Collections.disjoint(recent, created.ownerUids());
    if (isNeeded) {
      recent.clear();
    }
    recent.add(created.uid());
    return isNeeded;
  }
}
