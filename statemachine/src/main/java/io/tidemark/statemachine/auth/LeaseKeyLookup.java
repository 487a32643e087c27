package io.tidemark.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.function.Predicate;

/** The keys that hang on a lease. Who may touch a lease is a question of its keys. */
public interface LeaseKeyLookup {
  /** For who doesn't look at leases: no lease has any. */
  LeaseKeyLookup NONE = (lease, predicate) -> true;

  /** Tests the keys of a lease until one fails. They are streamed: there may be millions. */
  boolean allKeysMatch(long lease, Predicate<ByteString> predicate);

  /** Tests the keys of all leases until one fails. */
  default boolean allKeysMatch(Predicate<ByteString> predicate) {
    throw new UnsupportedOperationException("one lease at a time");
  }
}
