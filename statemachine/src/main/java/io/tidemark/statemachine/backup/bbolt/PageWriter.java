package io.tidemark.statemachine.backup.bbolt;

import java.io.IOException;
import java.util.Arrays;

/** Numbers the pages of a file and hands them on in order. One thread. */
final class PageWriter {
  private static final int MAX_RETAINED_BUFFER_BYTES = 64 * 1024;

  private final PageSink sink;
  private byte[] buffer = new byte[BboltFormat.PAGE_BYTES];
  private long nextPageId;

  PageWriter(PageSink sink) {
    this.sink = sink;
  }

  /** The page that is written next; the number of pages so far. */
  long nextPageId() {
    return nextPageId;
  }

  /** A zeroed buffer of whole pages for {@code bytes}; valid until the next one. */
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

  /** Writes what {@link #zeroedBuffer} gave for so many bytes; returns its first page. */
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
