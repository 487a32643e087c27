package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import java.util.List;

/**
 * Selects the changes that a {@link HistoryCursor} returns. Called for each change on the cursor's
 * thread. The key argument is valid only during the call.
 */
public interface EventFilter {
  /**
   * Returns at least one range; together they contain all matching keys. Called once. The narrower
   * they are, the fewer rows the cursor reads.
   */
  default List<KeyRange> ranges() {
    return List.of(KeyRange.ALL);
  }

  boolean matches(ByteString key, boolean deletion);

  /** Returns whether to load the previous key-value of a matching change, which costs one read. */
  boolean needsPrevKv(ByteString key, boolean deletion);
}
