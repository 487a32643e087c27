package io.tidemark.backup.bbolt;

import java.io.IOException;
import java.util.Arrays;

/** Assigns page IDs and passes the pages to a {@link PageSink} in order. Not thread-safe. */
final class PageWriter {
  private static final int MAX_RETAINED_BUFFER_BYTES = 64 * 1024;

  private final PageSink sink;
  private byte[] buffer = new byte[BboltFormat.PAGE_BYTES];
  private long nextPageId;

  PageWriter(PageSink sink) {
    this.sink = sink;
  }

  PageWriter copy(PageSink newSink) {
    PageWriter copy = new PageWriter(newSink);
    copy.nextPageId = nextPageId;
    return copy;
  }

  /** Returns the ID of the next page, which equals the number of pages written so far. */
  long nextPageId() {
    return nextPageId;
  }

  /**
   * Returns a zeroed buffer of at least {@code bytes}, rounded up to whole pages. The next call
   * reuses the buffer.
   */
  byte[] zeroedBuffer(int bytes) {
    int length = pageCount(bytes) * BboltFormat.PAGE_BYTES;
    boolean tooLarge =
        buffer.length > MAX_RETAINED_BUFFER_BYTES && length <= MAX_RETAINED_BUFFER_BYTES;
    if (buffer.length < length || tooLarge) {
      buffer = new byte[length];
    } else {
      Arrays.fill(buffer, 0, length, (byte) 0);
    }
    return buffer;
  }

  /**
   * Writes a buffer obtained from {@link #zeroedBuffer} with the same size, and returns the ID of
   * its first page.
   */
  long write(byte[] page, int bytes) throws IOException {
    long id = nextPageId;
    int count = pageCount(bytes);
    sink.accept(page, count * BboltFormat.PAGE_BYTES);
    nextPageId += count;
    return id;
  }

  static int pageCount(int bytes) {
    return (int) (((long) bytes + BboltFormat.PAGE_BYTES - 1) / BboltFormat.PAGE_BYTES);
  }
}
