package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Writes a bbolt file sequentially, without seeking.
 *
 * <p>The meta pages at the start refer to the last pages, so the content is generated twice: {@link
 * #measure} computes the layout and {@link #write} writes the file. The source must produce the
 * same content both times. Holds one page per tree level and the largest element in memory. Not
 * thread-safe.
 */
public final class BboltWriter {
  private static final int META_PAGES = 2;
  private static final long FREELIST_PAGE = 2;

  private final PageWriter pages;
  private final TreeWriter root;
  private @Nullable TreeWriter bucket;

  private BboltWriter(PageWriter pages) {
    this.pages = pages;
    this.root = new TreeWriter(pages);
  }

  /** Produces the content of a file, with buckets in ascending name order. */
  @FunctionalInterface
  public interface Source {
    /** Writes all buckets. Must produce the same content on every call. */
    void writeTo(BboltWriter out) throws IOException;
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
   * Computes the layout with a dry run.
   *
   * @param sink receives the dry run's pages, in which the meta pages are not valid yet; may throw
   *     to abort
   */
  public static Layout measure(Source source, PageSink sink) throws IOException {
    return run(source, new Layout(0, 0), sink);
  }

  /**
   * Writes the file.
   *
   * @throws IllegalStateException if the content does not match the measured layout
   */
  public static void write(Source source, Layout layout, PageSink sink) throws IOException {
    Layout written = run(source, layout, sink);
    if (!written.equals(layout)) {
      throw new IllegalStateException("measured " + layout + ", written " + written);
    }
  }

  private static Layout run(Source source, Layout layout, PageSink sink) throws IOException {
    PageWriter pages = new PageWriter(sink);
    BboltWriter writer = new BboltWriter(pages);
    for (int i = 0; i < META_PAGES; i++) {
      writer.writeMeta(i, layout);
    }
    writer.writeEmptyFreelist();
    source.writeTo(writer);
    if (writer.bucket != null) {
      throw new IllegalStateException("a bucket is still open");
    }
    long root = writer.root.finishPages();
    return new Layout(root, pages.nextPageId());
  }

  public void beginBucket() {
    if (bucket != null) {
      throw new IllegalStateException("a bucket is still open");
    }
    bucket = new TreeWriter(pages);
  }

  /** Adds an entry to the current bucket. Keys must be added in ascending order. */
  public void put(ByteString key, ByteString value) throws IOException {
    currentBucket().add(0, key, value);
  }

  /** Finishes the current bucket and adds it to the root bucket under {@code name}. */
  public void endBucket(String name) throws IOException {
    ByteString element = currentBucket().finish();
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
  private void writeMeta(int number, Layout layout) throws IOException {
    byte[] page = pages.zeroedBuffer(BboltFormat.PAGE_BYTES);
    int at = BboltFormat.PAGE_HEADER_BYTES;
    BboltFormat.putHeader(page, number, BboltFormat.META_PAGE, 0, 0);
    BboltFormat.putInt(page, at, BboltFormat.MAGIC);
    BboltFormat.putInt(page, at + 4, BboltFormat.VERSION);
    BboltFormat.putInt(page, at + 8, BboltFormat.PAGE_BYTES);
    BboltFormat.putLong(page, at + 16, layout.root());
    BboltFormat.putLong(page, at + 32, FREELIST_PAGE);
    BboltFormat.putLong(page, at + 40, layout.pages());
    BboltFormat.putLong(page, at + 48, number);
    BboltFormat.putLong(
        page, at + BboltFormat.META_BYTES, BboltFormat.checksum(page, at, BboltFormat.META_BYTES));
    pages.write(page, BboltFormat.PAGE_BYTES);
  }

  private void writeEmptyFreelist() throws IOException {
    byte[] page = pages.zeroedBuffer(BboltFormat.PAGE_BYTES);
    BboltFormat.putHeader(page, FREELIST_PAGE, BboltFormat.FREELIST_PAGE, 0, 0);
    pages.write(page, BboltFormat.PAGE_BYTES);
  }
}
