package io.tidemark.statemachine.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt file. One thread; blocks on the disk. Memory: a page of each level of a tree.
 *
 * <p>Nothing in the file is believed: every offset, size, page number and order of keys is checked
 * while it is read, and what doesn't fit is a {@link CorruptFileException}. The list of free pages
 * isn't looked at.
 */
public final class BboltReader implements AutoCloseable {
  private static final int MAX_DEPTH = 64;
  private static final int MAX_PAGE_BYTES = 64 * 1024;
  private static final int[] PAGE_SIZES = {4096, 8192, 16384, 32768, 65536, 1024, 2048};

  private final FileChannel channel;
  private final long bytes;
  private final Meta meta;

  /** What of a meta page matters. */
  private record Meta(int pageBytes, long rootPageId, long pages, long txid) {}

  /** Sees entries in ascending order of keys. */
  @FunctionalInterface
  public interface Visitor {
    void entry(ByteString key, ByteString value) throws IOException;
  }

  private interface ElementVisitor {
    void element(ByteString key, ByteString value, boolean bucket) throws IOException;
  }

  private BboltReader(FileChannel channel, long bytes) throws IOException {
    this.channel = channel;
    this.bytes = bytes;
    this.meta = newestMeta();
    if (meta.pages() > bytes / meta.pageBytes()) {
      throw new CorruptFileException(
          "the file is cut short: it says that it has "
              + meta.pages()
              + " pages, and holds "
              + bytes / meta.pageBytes());
    }
  }

  /**
   * Opens a file for reading.
   *
   * @param bytes how much of the file belongs to the format, from its begin on
   */
  public static BboltReader open(Path file, long bytes) throws IOException {
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
    try {
      return new BboltReader(channel, bytes);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Size of all pages in use, free ones included. */
  public long contentBytes() {
    return meta.pages() * meta.pageBytes();
  }

  /** Visits the names of the buckets. */
  public void forEachBucket(Visitor visitor) throws IOException {
    ElementVisitor names =
        (key, value, bucket) -> {
          if (!bucket) {
            throw new CorruptFileException("an entry outside of all buckets");
          }
          visitor.entry(key, value);
        };
    new TreeWalker(names).visit(readPage(meta.rootPageId()), 0);
  }

  /** Visits a bucket's entries; none if there is no such bucket. */
  public void forEachEntry(String name, Visitor visitor) throws IOException {
    ByteString bucketName = ByteString.copyFromUtf8(name);
    forEachBucket(
        (key, value) -> {
          if (key.equals(bucketName)) {
            forEachEntryOf(value, visitor);
          }
        });
  }

  /** Visits the entries of the bucket that {@link #forEachBucket} showed with this value. */
  public void forEachEntryOf(ByteString bucket, Visitor visitor) throws IOException {
    ElementVisitor plain =
        (key, value, nested) -> {
          if (nested) {
            throw new CorruptFileException("a bucket inside a bucket, which etcd never makes");
          }
          visitor.entry(key, value);
        };
    new TreeWalker(plain).visit(readRoot(bucket), 0);
  }

  /** The greatest key of a bucket; null if it is empty or isn't there. */
  public @Nullable ByteString lastKey(String name) throws IOException {
    ByteString bucketName = ByteString.copyFromUtf8(name);
    @Nullable ByteString[] found = new @Nullable ByteString[1];
    forEachBucket(
        (key, value) -> {
          if (key.equals(bucketName)) {
            found[0] = lastKeyOf(value);
          }
        });
    return found[0];
  }

  private @Nullable ByteString lastKeyOf(ByteString bucket) throws IOException {
    TreePage treePage = readRoot(bucket);
    for (int depth = 0; !treePage.isLeaf() && treePage.count() > 0; depth++) {
      if (depth > MAX_DEPTH) {
        throw new CorruptFileException("a tree is deeper than any real one");
      }
      treePage = readPage(treePage.child(treePage.count() - 1));
    }
    return treePage.count() == 0 ? null : treePage.key(treePage.count() - 1);
  }

  private TreePage readRoot(ByteString bucket) throws IOException {
    if (bucket.size() < BboltFormat.BUCKET_HEADER_BYTES) {
      throw new CorruptFileException("a bucket's header is cut short");
    }
    long page =
        BboltFormat.getLong(bucket.substring(0, BboltFormat.BUCKET_HEADER_BYTES).toByteArray(), 0);
    return page == 0
        ? TreePage.of(
            bucket.substring(BboltFormat.BUCKET_HEADER_BYTES).toByteArray(),
            "a bucket's inline page")
        : readPage(page);
  }

  /** One way through a tree. */
  private final class TreeWalker {
    private final ElementVisitor visitor;
    private @Nullable ByteString last;

    TreeWalker(ElementVisitor visitor) {
      this.visitor = visitor;
    }

    void visit(TreePage treePage, int depth) throws IOException {
      if (depth > MAX_DEPTH) {
        throw new CorruptFileException("a tree is deeper than any real one");
      }
      for (int i = 0; i < treePage.count(); i++) {
        ByteString key = treePage.key(i);
        if (treePage.isLeaf()) {
          checkAscending(key);
          visitor.element(key, treePage.value(i), treePage.isBucket(i));
        } else {
          visit(readPage(treePage.child(i)), depth + 1);
        }
      }
    }

    /** Also ends a walk in circles. */
    private void checkAscending(ByteString key) throws CorruptFileException {
      ByteString before = last;
      if (before != null
          && ByteString.unsignedLexicographicalComparator().compare(before, key) >= 0) {
        throw new CorruptFileException("keys are out of order");
      }
      last = key;
    }
  }

  private TreePage readPage(long id) throws IOException {
    String name = "page " + Long.toUnsignedString(id);
    if (id < 2 || id >= meta.pages()) {
      throw new CorruptFileException(name + " is outside of the file");
    }
    byte[] header = read(id * meta.pageBytes(), BboltFormat.PAGE_HEADER_BYTES);
    if (BboltFormat.getLong(header, 0) != id) {
      throw new CorruptFileException(
          name + " says that it is page " + Long.toUnsignedString(BboltFormat.getLong(header, 0)));
    }
    long count = 1 + Integer.toUnsignedLong(BboltFormat.getInt(header, 12));
    if (count > meta.pages() - id || count * meta.pageBytes() > Integer.MAX_VALUE) {
      throw new CorruptFileException(name + " runs over the file's end");
    }
    return TreePage.of(read(id * meta.pageBytes(), (int) count * meta.pageBytes()), name);
  }

  /** Of two metas one may be half written; the other one counts then. */
  private Meta newestMeta() throws IOException {
    Meta first = readMeta(0);
    Meta second = null;
    if (first != null) {
      second = readMeta(first.pageBytes());
    } else {
      for (int size : PAGE_SIZES) {
        second = second == null ? readMeta(size) : second;
      }
    }
    if (first == null && second == null) {
      throw new CorruptFileException("no bbolt file: neither meta page is good");
    }
    if (first == null || second == null) {
      return second == null ? Objects.requireNonNull(first) : second;
    }
    return first.txid() >= second.txid() ? first : second;
  }

  private @Nullable Meta readMeta(long offset) throws IOException {
    int length = BboltFormat.PAGE_HEADER_BYTES + BboltFormat.META_BYTES + Long.BYTES;
    if (offset + length > bytes) {
      return null;
    }
    byte[] page = read(offset, length);
    int at = BboltFormat.PAGE_HEADER_BYTES;
    int pageBytes = BboltFormat.getInt(page, at + 8);
    boolean valid =
        BboltFormat.getInt(page, at) == BboltFormat.MAGIC
            && BboltFormat.getInt(page, at + 4) == BboltFormat.VERSION
            && BboltFormat.getLong(page, at + BboltFormat.META_BYTES)
                == BboltFormat.checksum(page, at, BboltFormat.META_BYTES)
            && pageBytes >= 512
            && pageBytes <= MAX_PAGE_BYTES
            && Integer.bitCount(pageBytes) == 1;
    return valid
        ? new Meta(
            pageBytes,
            BboltFormat.getLong(page, at + 16),
            BboltFormat.getLong(page, at + 40),
            BboltFormat.getLong(page, at + 48))
        : null;
  }

  private byte[] read(long offset, int length) throws IOException {
    byte[] out = new byte[length];
    ByteBuffer buffer = ByteBuffer.wrap(out);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, offset + buffer.position()) < 0) {
        throw new CorruptFileException("the file is cut short");
      }
    }
    return out;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
