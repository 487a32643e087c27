package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes a bbolt file sequentially, without seeking.
 *
 * <p>The meta pages at the start refer to the last pages, so a first writer must measure the
 * layout, for which it needs the keys and the sizes of the values. Buckets must be added in
 * ascending name order. Holds one node per tree level in memory. Not thread-safe.
 */
public final class BboltWriter {
  private static final int META_PAGES = 2;
  private static final long FREELIST_PAGE = 2;

  private final @Nullable Layout measured;
  private final PageWriter pages;
  private final TreeWriter root;
  private @Nullable TreeWriter bucket;

  /** Starts to measure a file. */
  public BboltWriter() throws IOException {
    this(null, new PageWriter(null));
  }

  /**
   * Starts to write a file.
   *
   * @param layout what {@link #finish} returned when the same content was measured
   */
  public BboltWriter(Layout layout, PageSink sink) throws IOException {
    this(layout, new PageWriter(sink));
  }

  private BboltWriter(@Nullable Layout layout, PageWriter pages) throws IOException {
    this.measured = layout;
    this.pages = pages;
    this.root = new TreeWriter(pages);
    for (int i = 0; i < META_PAGES; i++) {
      writeMeta(i);
    }
    pages.write(BboltFormat.FREELIST_PAGE, 0, BboltFormat.PAGE_BYTES, _ -> {});
  }

  private BboltWriter(PageSink sink, BboltWriter other) {
    this.measured = other.measured;
    this.pages = other.pages.copy(sink);
    this.root = other.root.copy(pages);
    this.bucket = other.bucket == null ? null : other.bucket.copy(pages);
  }

  /** Returns a writer that continues where this one is, and leaves this one unchanged. */
  public BboltWriter copy(PageSink sink) {
    return new BboltWriter(sink, this);
  }

  /**
   * The layout of a file.
   *
   * @param root the page ID of the root bucket
   * @param pages the total number of pages
   */
  public record Layout(long root, long pages) {
    public long sizeBytes() {
      return pages * BboltFormat.PAGE_BYTES;
    }
  }

  /**
   * Writes the last pages.
   *
   * @throws IllegalStateException if the content does not match the measured layout
   */
  public Layout finish() throws IOException {
    if (bucket != null) {
      throw new IllegalStateException("a bucket is still open");
    }
    Layout written = new Layout(root.finishPages(), pages.nextPageId());
    if (measured != null && !written.equals(measured)) {
      throw new IllegalStateException("measured " + measured + ", written " + written);
    }
    return written;
  }

  public void beginBucket() {
    if (bucket != null) {
      throw new IllegalStateException("a bucket is still open");
    }
    bucket = new TreeWriter(pages);
  }

  /** Adds an entry to the current bucket. Keys must be added in ascending order. */
  public void put(ByteString key, Value value) throws IOException {
    currentBucket().add(0, key, value);
  }

  /** Returns whether this writer only counts pages. */
  public boolean isMeasuring() {
    return pages.isMeasuring();
  }

  /** Returns whether entries of the current bucket wait for their leaf to fill. */
  public boolean holdsEntries() {
    return currentBucket().holdsEntries();
  }

  /** Finishes the current bucket and adds it to the root bucket under {@code name}. */
  public void endBucket(String name) throws IOException {
    Value element = currentBucket().finish();
    bucket = null;
    root.add(BboltFormat.BUCKET_ELEMENT, ByteString.copyFromUtf8(name), element);
  }

  private TreeWriter currentBucket() {
    TreeWriter current = bucket;
    if (current == null) {
      throw new IllegalStateException("no bucket is open");
    }
    return current;
  }

  /**
   * Writes one of the two meta pages. Both are valid; readers use the one with the higher
   * transaction ID.
   */
  private void writeMeta(int number) throws IOException {
    pages.write(
        BboltFormat.META_PAGE,
        0,
        BboltFormat.PAGE_BYTES,
        page -> fillMeta(page, number, Objects.requireNonNull(measured)));
  }

  private static void fillMeta(byte[] page, int number, Layout layout) {
    int at = BboltFormat.PAGE_HEADER_BYTES;
    BboltFormat.putInt(page, at, BboltFormat.MAGIC);
    BboltFormat.putInt(page, at + 4, BboltFormat.VERSION);
    BboltFormat.putInt(page, at + 8, BboltFormat.PAGE_BYTES);
    BboltFormat.putLong(page, at + 16, layout.root());
    BboltFormat.putLong(page, at + 32, FREELIST_PAGE);
    BboltFormat.putLong(page, at + 40, layout.pages());
    BboltFormat.putLong(page, at + 48, number);
    BboltFormat.putLong(
        page, at + BboltFormat.META_BYTES, BboltFormat.checksum(page, at, BboltFormat.META_BYTES));
  }
}
