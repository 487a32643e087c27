package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;

/**
 * Selects the changes that a {@link HistoryCursor} returns. Called for each change on the cursor's
 * thread. The key argument is valid only during the call.
 */
public interface EventFilter {
  /**
   * Returns a range that encloses all matching keys. Called once; a narrower range lets the cursor
   * skip more rows without calling {@link #matches}.
   */
  default KeyRange span() {
    return KeyRange.ALL;
  }

  boolean matches(ByteString key, boolean deletion);

  /** Returns whether to load the previous key-value of a matching change, which costs one read. */
  boolean needsPrevKv(ByteString key, boolean deletion);
}
