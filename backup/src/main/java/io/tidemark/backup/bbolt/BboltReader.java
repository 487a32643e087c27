package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt file. Not thread-safe; blocks on disk I/O. Holds one page per tree level in memory.
 *
 * <p>The file is untrusted: every offset, size and page ID, and the key order, is validated as it
 * is read, and a violation throws {@link CorruptFileException}. The freelist is ignored.
 */
public final class BboltReader implements AutoCloseable {
  private static final int MAX_DEPTH = 64;
  private static final int MAX_PAGE_BYTES = 64 * 1024;
  private static final int[] PAGE_SIZES = {4096, 8192, 16384, 32768, 65536, 1024, 2048};

  private final FileChannel channel;
  private final long bytes;
  private final Meta meta;

  /** The fields of a meta page that the reader uses. */
  private record Meta(int pageBytes, long rootPageId, long pages, long txid) {}

  /** Receives entries in ascending key order. */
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
          "the file is truncated: expected "
              + meta.pages()
              + " pages, found "
              + bytes / meta.pageBytes());
    }
  }

  /**
   * Opens a file for reading.
   *
   * @param bytes the length of the bbolt data at the start of the file, excluding any trailing
   *     checksum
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

  /** Returns the size of all allocated pages, including free pages. */
  public long contentBytes() {
    return meta.pages() * meta.pageBytes();
  }

  /**
   * Visits each top-level bucket with its name and a value that can be passed to {@link
   * #forEachEntryOf}.
   */
  public void forEachBucket(Visitor visitor) throws IOException {
    ElementVisitor names =
        (key, value, bucket) -> {
          if (!bucket) {
            throw new CorruptFileException("found an entry outside any bucket");
          }
          visitor.entry(key, value);
        };
    new TreeWalker(names).visit(readPage(meta.rootPageId()), 0);
  }

  /** Visits the entries of the named bucket. Does nothing if the bucket does not exist. */
  public void forEachEntry(String name, Visitor visitor) throws IOException {
    ByteString bucketName = ByteString.copyFromUtf8(name);
    forEachBucket((key, value) -> {
      if (key.equals(bucketName)) {
        forEachEntryOf(value, visitor);
      }
    });
  }

  /**
   * Visits the entries of a bucket.
   *
   * @param bucket the value that {@link #forEachBucket} passed to its visitor
   */
  public void forEachEntryOf(ByteString bucket, Visitor visitor) throws IOException {
    ElementVisitor plain =
        (key, value, nested) -> {
          if (nested) {
            throw new CorruptFileException("found a nested bucket, which etcd never creates");
          }
          visitor.entry(key, value);
        };
    new TreeWalker(plain).visit(readRoot(bucket), 0);
  }

  /** Returns the value of a key. Scans the whole bucket, which must therefore be small. */
  public Optional<ByteString> get(String bucket, ByteString key) throws IOException {
    List<ByteString> found = new ArrayList<>();
    forEachEntry(
        bucket,
        (candidate, value) -> {
          if (candidate.equals(key)) {
            found.add(value);
          }
        });
    return found.stream().findFirst();
  }

  /** Returns the greatest key of a bucket, or null if the bucket is empty or does not exist. */
  public @Nullable ByteString lastKey(String name) throws IOException {
    ByteString bucketName = ByteString.copyFromUtf8(name);
    @Nullable ByteString[] found = new @Nullable ByteString[1];
    forEachBucket((key, value) -> {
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
        throw new CorruptFileException("B+tree exceeds the maximum depth");
      }
      treePage = readPage(treePage.child(treePage.count() - 1));
    }
    return treePage.count() == 0 ? null : treePage.key(treePage.count() - 1);
  }

  private TreePage readRoot(ByteString bucket) throws IOException {
    if (bucket.size() < BboltFormat.BUCKET_HEADER_BYTES) {
      throw new CorruptFileException("bucket header is truncated");
    }
    long page =
        BboltFormat.getLong(bucket.substring(0, BboltFormat.BUCKET_HEADER_BYTES).toByteArray(), 0);
    return page == 0
        ? TreePage.of(
            bucket.substring(BboltFormat.BUCKET_HEADER_BYTES).toByteArray(), "inline bucket page")
        : readPage(page);
  }

  /** A single in-order traversal of a B+tree. */
  private final class TreeWalker {
    private final ElementVisitor visitor;
    private @Nullable ByteString last;

    TreeWalker(ElementVisitor visitor) {
      this.visitor = visitor;
    }

    void visit(TreePage treePage, int depth) throws IOException {
      if (depth > MAX_DEPTH) {
        throw new CorruptFileException("B+tree exceeds the maximum depth");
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

    /**
     * Checks that keys strictly ascend. This also detects a page that is reached twice, because its
     * keys would repeat.
     */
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
          name
              + " has a header with page ID "
              + Long.toUnsignedString(BboltFormat.getLong(header, 0)));
    }
    long count = 1 + Integer.toUnsignedLong(BboltFormat.getInt(header, 12));
    if (count > meta.pages() - id || count * meta.pageBytes() > Integer.MAX_VALUE) {
      throw new CorruptFileException(name + " extends past the end of the file");
    }
    return TreePage.of(read(id * meta.pageBytes(), (int) count * meta.pageBytes()), name);
  }

  /**
   * Returns the valid meta page with the highest transaction ID. One of the two may be torn by a
   * partial write.
   */
  private Meta newestMeta() throws IOException {
    Meta first = readMeta(0);
    if (first != null) {
      Meta second = readMeta(first.pageBytes());
      return second == null || first.txid() >= second.txid() ? first : second;
    }
    for (int size : PAGE_SIZES) {
      Meta second = readMeta(size);
      if (second != null) {
        return second;
      }
    }
    throw new CorruptFileException("not a bbolt file: both meta pages are invalid");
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
        throw new CorruptFileException("the file is truncated");
      }
    }
    return out;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
