package io.tidemark.mvcc.read;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in ascending order over the keys visible at one revision. The current key-value is
 * exposed through fields, so that a range query allocates no message per key. The key and the
 * version remain valid after {@link #next()}. Not thread-safe.
 */
public abstract class KeyValueCursor implements AutoCloseable {
  private static final VersionedValue NONE = VersionedValue.newTombstone(0, 0);

  public byte[] key = {};

  /** The current version. A separated value is read only when {@link #toVersion()} needs it. */
  VersionedValue version = NONE;

  private @Nullable StoreReader source;

  /** Advances to the next visible key, or returns false at the end. */
  public abstract boolean next();

  @Override
  public abstract void close();

  final KeyValue toKeyValue() {
    return toVersion().toKeyValue(UnsafeByteOperations.unsafeWrap(key));
  }

  /** Returns the current version with its value. May block on disk I/O. */
  public final VersionedValue toVersion() {
    if (!version.isValueLoaded()) {
      version = Objects.requireNonNull(source).withValue(version);
    }
    return version;
  }

  /**
   * Sets the current key-value.
   *
   * @param reader reads the value; may be null if it is loaded
   */
  protected final void set(byte[] newKey, VersionedValue newVersion, @Nullable StoreReader reader) {
    key = newKey;
    version = newVersion;
    source = reader;
  }

  protected final void copyFrom(KeyValueCursor other) {
    set(other.key, other.version, other.source);
  }
}
