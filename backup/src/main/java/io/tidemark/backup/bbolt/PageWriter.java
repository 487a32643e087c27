package io.tidemark.backup.bbolt;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Assigns page IDs and passes the pages to a {@link PageSink} in order. Not thread-safe. */
final class PageWriter {
  /** Writes what follows the header of a zeroed page. */
  interface Content {
    void fill(byte[] page) throws IOException;
  }

  private final @Nullable PageSink sink;
  private long nextPageId;

  /**
   * Starts at page 0.
   *
   * @param sink null if the pages are only counted
   */
  PageWriter(@Nullable PageSink sink) {
    this.sink = sink;
  }

  PageWriter copy(PageSink newSink) {
    PageWriter copy = new PageWriter(newSink);
    copy.nextPageId = nextPageId;
    return copy;
  }

  boolean isMeasuring() {
    return sink == null;
  }

  /** Returns the ID of the next page, which equals the number of pages written so far. */
  long nextPageId() {
    return nextPageId;
  }

  /**
   * Writes a page with as many overflow pages as it needs, and returns its ID.
   *
   * @param bytes the size of the header and the content
   */
  long write(int flags, int elements, int bytes, Content content) throws IOException {
    long id = nextPageId;
    int count = Math.ceilDiv(bytes, BboltFormat.PAGE_BYTES);
    nextPageId += count;
    if (sink != null) {
      byte[] page = new byte[Math.multiplyExact(count, BboltFormat.PAGE_BYTES)];
      BboltFormat.putHeader(page, id, flags, elements, count - 1);
      content.fill(page);
      sink.accept(page);
    }
    return id;
  }
}
