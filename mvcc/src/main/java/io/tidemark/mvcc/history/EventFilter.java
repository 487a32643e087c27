package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;

/**
 * What somebody who reads the past wants of it. Asked about each change, on the reader's thread,
 * with a key that is good for the call only.
 */
public interface EventFilter {
  /** No wanted key lies outside it. Asked once; the narrower, the less is asked afterwards. */
  default KeyRange span() {
    return KeyRange.ALL;
  }

  boolean matches(ByteString key, boolean deletion);

  /** Asked about wanted changes only. Each previous pair costs a read. */
  boolean needsPrevKv(ByteString key, boolean deletion);
}
