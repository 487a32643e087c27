package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyRange;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over several cursors, each of which is opened when the one before it has ended. */
public final class ConcatenatedCursor extends KeyValueCursor {
  private final Iterator<KeyRange> parts;
  private final Function<KeyRange, KeyValueCursor> open;
  private @Nullable KeyValueCursor current;

  public ConcatenatedCursor(Iterator<KeyRange> parts, Function<KeyRange, KeyValueCursor> open) {
    this.parts = parts;
    this.open = open;
  }

  @Override
  public boolean next() {
    while (current == null || !current.next()) {
      close();
      if (!parts.hasNext()) {
        return false;
      }
      current = open.apply(parts.next());
    }
    copyFrom(current);
    return true;
  }

  @Override
  public void close() {
    if (current != null) {
      current.close();
      current = null;
    }
  }
}
