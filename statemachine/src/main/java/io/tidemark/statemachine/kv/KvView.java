package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Read access to the keys, backed either by a pinned view of the store or by the write transaction
 * of the entry being applied, including its uncommitted writes.
 *
 * <p>Not thread-safe. Every method may block on disk reads.
 */
public interface KvView {
  /**
   * Returns the latest revision, for the response header. Includes the changes of the running
   * command.
   */
  long revision();

  /** Returns the oldest readable revision, or a negative value if the store was never compacted. */
  long compactRevision();

  /** Returns the latest version of a key, or null if the key does not exist. */
  @Nullable KeyValue get(ByteString key, boolean withValue);

  /**
   * Returns the revision that deleted a key which does not exist, or 0 if there is none after the
   * compact revision.
   */
  long deletionRevision(ByteString key);

  /**
   * Visits the latest version of each key in the range, in ascending order, until {@code visitor}
   * returns false.
   */
  void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor);

  /** Returns the size of a key's latest value, or 0 if the key does not exist. */
  default long valueBytes(ByteString key) {
    KeyValue kv = get(key, true);
    return kv == null ? 0 : kv.getValue().size();
  }
}
