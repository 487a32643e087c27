package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state in the middle of a revision, as an operation of a transaction saw it.
 *
 * @param changed the keys that are read at the revision; all others are read at the one before
 */
public record PartialRevisionReader(RevisionReader source, KeyRangeSet changed)
    implements RevisionReader {
  private record Part(KeyRange range, long revision) {}

  @Override
  public long resolve(long requested) {
    source.resolve(requested - 1);
    return source.resolve(requested);
  }

  private List<Part> split(KeyRange range, long revision) {
    List<Part> parts = new ArrayList<>();
    changed.intersection(range).forEach(part -> parts.add(new Part(part, revision)));
    changed.complementIn(range).forEach(part -> parts.add(new Part(part, revision - 1)));
    parts.sort(Comparator.comparing(part -> part.range.key(), KeyComparator::compare));
    return parts;
  }

  @Override
  public long count(KeyRange range, long resolved) {
    return split(range, resolved).stream().mapToLong(p -> source.count(p.range, p.revision)).sum();
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    Iterator<Part> parts = split(range, resolved).iterator();
    return new KeyValueCursor() {
      private @Nullable KeyValueCursor current;

      @Override
      public boolean next() {
        while (current == null || !current.next()) {
          close();
          if (!parts.hasNext()) {
            return false;
          }
          Part part = parts.next();
          current = source.cursor(part.range, part.revision);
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
    };
  }
}
