package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A user's key in a hash table. A client can make the hash codes of all its keys collide. {@link
 * java.util.HashMap} then keeps them in a tree, but only if they are comparable. Immutable.
 */
public record HashedKey(ByteString key) implements Comparable<HashedKey> {
  @Override
  public int compareTo(HashedKey other) {
    return KeyComparator.compare(key, other.key);
  }

  // The generated methods are slow until they are compiled.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof HashedKey hashed && key.equals(hashed.key);
  }

  @Override
  public int hashCode() {
    return key.hashCode();
  }
}
