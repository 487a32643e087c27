package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/**
 * A leaf or branch page of a B+tree. Offsets and sizes are bounds-checked before use. Immutable.
 */
record TreePage(byte[] bytes, String name, boolean isLeaf, int count) {
  /**
   * Parses and validates a page header.
   *
   * @param bytes the page, including its overflow pages
   * @param name identifies the page in error messages
   */
  static TreePage of(byte[] bytes, String name) throws CorruptFileException {
    if (bytes.length < BboltFormat.PAGE_HEADER_BYTES) {
      throw new CorruptFileException(name + " is truncated");
    }
    int flags = BboltFormat.getShort(bytes, 8);
    if (flags != BboltFormat.LEAF_PAGE && flags != BboltFormat.BRANCH_PAGE) {
      throw new CorruptFileException(name + " is not a leaf or branch page: flags " + flags);
    }
    int count = BboltFormat.getShort(bytes, 10);
    if (BboltFormat.PAGE_HEADER_BYTES + (long) count * BboltFormat.ELEMENT_BYTES > bytes.length) {
      throw new CorruptFileException(name + " is too small for its element count");
    }
    return new TreePage(bytes, name, flags == BboltFormat.LEAF_PAGE, count);
  }

  ByteString key(int index) throws CorruptFileException {
    int at = elementOffset(index);
    return isLeaf
        ? slice(at, BboltFormat.getInt(bytes, at + 4), 0, BboltFormat.getInt(bytes, at + 8))
        : slice(at, BboltFormat.getInt(bytes, at), 0, BboltFormat.getInt(bytes, at + 4));
  }

  /** Returns an element's value. Only valid for leaf pages. */
  ByteString value(int index) throws CorruptFileException {
    int at = elementOffset(index);
    return slice(
        at,
        BboltFormat.getInt(bytes, at + 4),
        BboltFormat.getInt(bytes, at + 8),
        BboltFormat.getInt(bytes, at + 12));
  }

  /** Returns whether an element is a bucket. Only valid for leaf pages. */
  boolean isBucket(int index) {
    return (BboltFormat.getInt(bytes, elementOffset(index)) & BboltFormat.BUCKET_ELEMENT) != 0;
  }

  /** Returns the page ID of a child. Only valid for branch pages. */
  long child(int index) {
    return BboltFormat.getLong(bytes, elementOffset(index) + 8);
  }

  private static int elementOffset(int index) {
    return BboltFormat.PAGE_HEADER_BYTES + index * BboltFormat.ELEMENT_BYTES;
  }

  /**
   * Returns the {@code length} bytes at page offset {@code element + position + skip}, after a
   * bounds check. The last three arguments come from the file and are treated as unsigned.
   */
  private ByteString slice(int element, int position, int skip, int length)
      throws CorruptFileException {
    long from = element + Integer.toUnsignedLong(position) + Integer.toUnsignedLong(skip);
    long size = Integer.toUnsignedLong(length);
    if (from + size > bytes.length) {
      throw new CorruptFileException(
          name + " has an element that extends past the end of the page");
    }
    return UnsafeByteOperations.unsafeWrap(bytes, (int) from, (int) size);
  }
}
