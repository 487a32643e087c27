package io.tidemark.backup.archive;

import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.backup.storage.ObjectStore.Item;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects with a prefix, in the order of their names, fetched page by page. The first page is
 * kept, so a short listing is requested once however often it is read.
 *
 * <p>Not thread-safe. Blocks on I/O, and throws the store's errors as {@link UncheckedIOException}.
 */
final class Listing {
  /** Covers the segments between two snapshots at the default intervals. */
  static final int FIRST_PAGE_SIZE = 2000;

  /** About 4 MiB. Pages grow to this size because a directory is read in full for each. */
  static final int MAX_PAGE_SIZE = 16_000;

  private final ObjectStore store;
  private final String prefix;
  private final String startAfter;
  private @Nullable List<Item> firstPage;

  Listing(ObjectStore store, String prefix, String startAfter) {
    this.store = store;
    this.prefix = prefix;
    this.startAfter = startAfter;
  }

  Stream<ArchiveObject> stream() {
    Cursor cursor = after("");
    return Stream.iterate(cursor.poll(), Objects::nonNull, previous -> cursor.poll());
  }

  /** Returns a cursor over the objects with a greater name. */
  Cursor after(String name) {
    if (firstPage == null) {
      firstPage = fetch(startAfter, FIRST_PAGE_SIZE);
    }
    return new Cursor(firstPage, name);
  }

  private List<Item> fetch(String after, int limit) {
    try {
      return store.list(prefix, after, limit);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static @Nullable ArchiveObject parse(Item item) {
    try {
      return ArchiveObject.parse(item).orElse(null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A position in the listing. Both methods return null at the end. */
  final class Cursor {
    private List<Item> page;
    private int pageSize = FIRST_PAGE_SIZE;
    private int offset;
    private final String after;
    private String lastName;
    private @Nullable ArchiveObject head;

    private Cursor(List<Item> page, String after) {
      this.page = page;
      this.after = after;
      this.lastName = after;
    }

    @Nullable ArchiveObject peek() {
      while (head == null && (offset < page.size() || offset == pageSize)) {
        if (offset == pageSize) {
          pageSize = Math.min(2 * pageSize, MAX_PAGE_SIZE);
          page = fetch(lastName, pageSize);
          offset = 0;
        } else {
          Item item = page.get(offset++);
          // Not compared with the last name: some stores list the folder "a/" before "a.2/".
          if (item.name().compareTo(after) > 0) {
            lastName = item.name();
            head = parse(item);
          }
        }
      }
      return head;
    }

    @Nullable ArchiveObject poll() {
      ArchiveObject object = peek();
      head = null;
      return object;
    }
  }
}
