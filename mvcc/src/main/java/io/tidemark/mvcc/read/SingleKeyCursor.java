package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.VersionedValue;
import org.jspecify.annotations.Nullable;

/** A cursor over a single key, which yields at most one version. */
public final class SingleKeyCursor extends KeyValueCursor {
  private final ByteString singleKey;
  private @Nullable VersionedValue pending;

  public SingleKeyCursor(ByteString singleKey, @Nullable VersionedValue found) {
    this.singleKey = singleKey;
    this.pending = found;
  }

  @Override
  public boolean next() {
    VersionedValue found = pending;
    if (found == null) {
      return false;
    }
    pending = null;
    set(singleKey.toByteArray(), found, null);
    return true;
  }

  @Override
  public void close() {}
}
