package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A cursor over versions that have been found already. */
public final class ListCursor extends KeyValueCursor {
  private final Iterator<KeyVersionRow> rows;
  private final RevisionReader source;

  ListCursor(List<KeyVersionRow> rows, RevisionReader source) {
    this.rows = rows.iterator();
    this.source = source;
  }

  /** Returns a cursor over one key, which is empty if {@code found} is null. */
  public static ListCursor of(
      ByteString key, @Nullable VersionedValue found, RevisionReader source) {
    return new ListCursor(
        found == null ? List.of() : List.of(new KeyVersionRow(key.toByteArray(), found)), source);
  }

  @Override
  public boolean next() {
    if (!rows.hasNext()) {
      return false;
    }
    KeyVersionRow row = rows.next();
    set(row.key(), row.version(), source);
    return true;
  }

  @Override
  public void close() {}
}
