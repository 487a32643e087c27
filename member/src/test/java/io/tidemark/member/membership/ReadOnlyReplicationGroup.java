package io.tidemark.member.membership;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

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
  default List<ByteString> unappliedChanges() {
    throw new UnsupportedOperationException();
  }

  @Override
  default boolean hasConfigurationAfter(long index) {
    throw new UnsupportedOperationException();
  }

  @Override
  default OptionalLong changeConfiguration(ConfState next, ByteString command, long appliedIndex) {
    throw new UnsupportedOperationException();
  }

  @Override
  default Map<String, Long> matchIndexes() {
    throw new UnsupportedOperationException();
  }

  @Override
  default void setReadReplicas(Set<Long> ids) {
    throw new UnsupportedOperationException();
  }

  @Override
  default boolean isReadReplica() {
    throw new UnsupportedOperationException();
  }
}
