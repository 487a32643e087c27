package io.tidemark.statemachine.backup.bbolt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/** A page of a tree, with every number in it checked before it is used. Immutable. */
final class TreePage {
  private final byte[] bytes;
  private final String name;
  private final boolean leaf;
  private final int count;

  private TreePage(byte[] bytes, String name, boolean leaf, int count) {
    this.bytes = bytes;
    this.name = name;
    this.leaf = leaf;
    this.count = count;
  }

  /**
   * Looks at a page.
   *
   * @param bytes the page with the pages it runs over to
   * @param name of the page, for messages
   */
  static TreePage of(byte[] bytes, String name) throws CorruptFileException {
    if (bytes.length < BboltFormat.PAGE_HEADER_BYTES) {
      throw new CorruptFileException(name + " is cut short");
    }
    int flags = BboltFormat.getShort(bytes, 8);
    if (flags != BboltFormat.LEAF_PAGE && flags != BboltFormat.BRANCH_PAGE) {
      throw new CorruptFileException(name + " is no page of a tree: flags " + flags);
    }
    int count = BboltFormat.getShort(bytes, 10);
    if (BboltFormat.PAGE_HEADER_BYTES + (long) count * BboltFormat.ELEMENT_BYTES > bytes.length) {
      throw new CorruptFileException(name + " holds fewer elements than it says");
    }
    return new TreePage(bytes, name, flags == BboltFormat.LEAF_PAGE, count);
  }

  boolean isLeaf() {
    return leaf;
  }

  int count() {
    return count;
  }

  ByteString key(int index) throws CorruptFileException {
    int at = elementOffset(index);
    return leaf
        ? slice(at, BboltFormat.getInt(bytes, at + 4), 0, BboltFormat.getInt(bytes, at + 8))
        : slice(at, BboltFormat.getInt(bytes, at), 0, BboltFormat.getInt(bytes, at + 4));
  }

  /** For a leaf. */
  ByteString value(int index) throws CorruptFileException {
    int at = elementOffset(index);
    return slice(
        at,
        BboltFormat.getInt(bytes, at + 4),
        BboltFormat.getInt(bytes, at + 8),
        BboltFormat.getInt(bytes, at + 12));
  }

  /** For a leaf. */
  boolean isBucket(int index) {
    return (BboltFormat.getInt(bytes, elementOffset(index)) & BboltFormat.BUCKET_ELEMENT) != 0;
  }

  /** For a branch. */
  long child(int index) {
    return BboltFormat.getLong(bytes, elementOffset(index) + 8);
  }

  private static int elementOffset(int index) {
    return BboltFormat.PAGE_HEADER_BYTES + index * BboltFormat.ELEMENT_BYTES;
  }

  /** All four are unsigned in the file. */
  private ByteString slice(int element, int position, int skip, int length)
      throws CorruptFileException {
    long from = element + Integer.toUnsignedLong(position) + Integer.toUnsignedLong(skip);
    long size = Integer.toUnsignedLong(length);
    if (from + size > bytes.length) {
      throw new CorruptFileException(name + " points behind its own end");
    }
    return UnsafeByteOperations.unsafeWrap(bytes, (int) from, (int) size);
  }
}
