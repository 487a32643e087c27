package io.tidemark.mvcc.read;

import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Iterates over several cursors, each of which is opened when the one before it has ended. */
public final class ConcatenatedCursor extends KeyValueCursor {
  private final Iterator<Supplier<KeyValueCursor>> parts;
  private @Nullable KeyValueCursor current;

  public <T> ConcatenatedCursor(List<T> parts, Function<T, KeyValueCursor> open) {
    this.parts =
        parts.stream().<Supplier<KeyValueCursor>>map(part -> () -> open.apply(part)).iterator();
  }

  @Override
  public boolean next() {
    while (current == null || !current.next()) {
      close();
      if (!parts.hasNext()) {
        return false;
      }
      current = parts.next().get();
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
