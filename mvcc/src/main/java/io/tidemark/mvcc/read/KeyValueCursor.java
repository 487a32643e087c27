package io.tidemark.mvcc.read;

import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in key order over the keys of one state, and reads a value only when it is asked for.
 * The current key-value is exposed through fields, so that a range query allocates no message per
 * key. The key and the version remain valid after {@link #next()}, but a value must be read before.
 * Not thread-safe.
 */
public abstract class KeyValueCursor implements AutoCloseable {
  private static final VersionedValue NONE = VersionedValue.newTombstone(0, 0);

  public byte[] key = {};
  public VersionedValue version = NONE;
  private @Nullable ValueReader values;

  /** Advances to the next visible key, or returns false at the end. */
  public abstract boolean next();

  @Override
  public abstract void close();

  /** Returns the current version with its value. May block on disk I/O. */
  public final VersionedValue withValue() {
    if (!version.isValueLoaded()) {
      version = Objects.requireNonNull(values).withValue(key, version);
    }
    return version;
  }

  /** Copies the current value. May block on disk I/O. */
  final void copyValue(byte[] into, int offset) {
    if (version.isValueLoaded() || values == null || !values.copy(key, version, into, offset)) {
      withValue().value().copyTo(into, offset);
    }
  }

  /**
   * Sets the current key-value.
   *
   * @param reader may be null if the value is loaded
   */
  protected final void set(byte[] newKey, VersionedValue newVersion, @Nullable ValueReader reader) {
    key = newKey;
    version = newVersion;
    values = reader;
  }

  protected final void copyFrom(KeyValueCursor other) {
    set(other.key, other.version, other.values);
  }
}
