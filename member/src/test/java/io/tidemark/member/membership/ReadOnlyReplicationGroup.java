package io.tidemark.member.membership;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Base for fake {@link ReplicationGroup}s that report peer state and do not support configuration
 * changes.
 */
public interface ReadOnlyReplicationGroup extends ReplicationGroup {
  @Override
  default boolean isConnected(long id) {
    return true;
  }

  @Override
  default ConfState confState() {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletableFuture<Boolean> setConfiguration(Set<Long> voters, Set<Long> learners) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletableFuture<Boolean> transferLeadership(Collection<Long> candidates) {
    throw new UnsupportedOperationException();
  }
}
