package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.function.Predicate;

/**
 * Gives access to the keys attached to leases. A lease operation requires permission on those keys.
 */
public interface LeaseKeyLookup {
  /** A lookup in which no lease has keys, for checks that do not involve leases. */
  LeaseKeyLookup NONE = (lease, predicate) -> true;

  /**
   * Returns whether all keys attached to the lease match. Streams the keys, since there may be
   * millions, and stops at the first mismatch.
   */
  boolean allKeysMatch(long lease, Predicate<ByteString> predicate);

  /** Returns whether the keys attached to all leases match. Stops at the first mismatch. */
  default boolean allKeysMatch(Predicate<ByteString> predicate) {
    throw new UnsupportedOperationException("this lookup cannot scan the keys of all leases");
  }
}
