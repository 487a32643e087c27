package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.VersionedValue;
import org.jspecify.annotations.Nullable;

/** The range of a single key: one version or none. */
public final class SingleKeyCursor extends KeyValueCursor {
  private final ByteString only;
  private @Nullable VersionedValue waiting;

  public SingleKeyCursor(ByteString only, @Nullable VersionedValue found) {
    this.only = only;
    this.waiting = found;
  }

  @Override
  public boolean next() {
    VersionedValue found = waiting;
    if (found == null) {
      return false;
    }
    waiting = null;
    show(only, found);
    return true;
  }

  @Override
  public void close() {}
}
