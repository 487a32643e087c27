package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Bulk-loads one bucket's B+tree from keys in ascending order. A page is written as soon as the
 * next element does not fit, children before their parent, so only one page per level is in memory.
 * Not thread-safe.
 */
final class TreeWriter {
  /** A bucket up to this size gets no page of its own; it is stored inline in the parent bucket. */
  private static final int MAX_INLINE_BYTES = BboltFormat.PAGE_BYTES / 4;

  private record Leaf(int flags, ByteString key, ByteString value) {}

  private record Child(ByteString firstKey, long page) {}

  private static final class Branch {
    final List<Child> children = new ArrayList<>();
    int bytes = BboltFormat.PAGE_HEADER_BYTES;
    boolean written;
  }

  private final PageWriter pages;
  private final List<Leaf> leaf = new ArrayList<>();
  private final List<Branch> branches = new ArrayList<>();
  private int leafBytes = BboltFormat.PAGE_HEADER_BYTES;
  private ByteString lastKey = ByteString.EMPTY;

  TreeWriter(PageWriter pages) {
    this.pages = pages;
  }

  void add(int flags, ByteString key, ByteString value) throws IOException {
    if (ByteString.unsignedLexicographicalComparator().compare(lastKey, key) >= 0) {
      throw new IllegalArgumentException("keys must be added in ascending order");
    }
    lastKey = key;
    int bytes = Math.addExact(BboltFormat.ELEMENT_BYTES + key.size(), value.size());
    if (!leaf.isEmpty() && (long) leafBytes + bytes > BboltFormat.PAGE_BYTES) {
      flushLeaf();
    }
    leaf.add(new Leaf(flags, key, value));
    leafBytes = Math.addExact(leafBytes, bytes);
    if (leafBytes > BboltFormat.PAGE_BYTES) {
      flushLeaf();
    }
  }

  TreeWriter copy(PageWriter newPages) {
    TreeWriter copy = new TreeWriter(newPages);
    copy.leaf.addAll(leaf);
    copy.leafBytes = leafBytes;
    copy.lastKey = lastKey;
    for (Branch branch : branches) {
      Branch same = new Branch();
      same.children.addAll(branch.children);
      same.bytes = branch.bytes;
      same.written = branch.written;
      copy.branches.add(same);
    }
    return copy;
  }

  /**
   * Finishes the tree and returns the value to store under the bucket's name: a header with the
   * root page ID or, for a small bucket, a header followed by its only page.
   */
  ByteString finish() throws IOException {
    if (branches.isEmpty() && leafBytes <= MAX_INLINE_BYTES) {
      byte[] element = new byte[BboltFormat.BUCKET_HEADER_BYTES + leafBytes];
      byte[] page = new byte[leafBytes];
      fillLeaf(page, 0, 0);
      System.arraycopy(page, 0, element, BboltFormat.BUCKET_HEADER_BYTES, leafBytes);
      return ByteString.copyFrom(element);
    }
    byte[] element = new byte[BboltFormat.BUCKET_HEADER_BYTES];
    BboltFormat.putLong(element, 0, finishPages());
    return ByteString.copyFrom(element);
  }

  /** Finishes the tree without inlining it and returns its root page ID. */
  long finishPages() throws IOException {
    if (!leaf.isEmpty() || branches.isEmpty()) {
      flushLeaf();
    }
    for (int level = 0; ; level++) {
      Branch branch = branches.get(level);
      if (!branch.written && branch.children.size() == 1) {
        return branch.children.get(0).page();
      }
      flushBranch(level);
    }
  }

  private void flushLeaf() throws IOException {
    ByteString first = leaf.isEmpty() ? ByteString.EMPTY : leaf.get(0).key();
    byte[] page = pages.zeroedBuffer(leafBytes);
    fillLeaf(page, pages.nextPageId(), PageWriter.pageCount(leafBytes) - 1);
    Child child = new Child(first, pages.write(page, leafBytes));
    leaf.clear();
    leafBytes = BboltFormat.PAGE_HEADER_BYTES;
    addChild(0, child);
  }

  private void fillLeaf(byte[] page, long id, int overflow) {
    BboltFormat.putHeader(page, id, BboltFormat.LEAF_PAGE, leaf.size(), overflow);
    int element = BboltFormat.PAGE_HEADER_BYTES;
    int content = element + leaf.size() * BboltFormat.ELEMENT_BYTES;
    for (Leaf entry : leaf) {
      BboltFormat.putInt(page, element, entry.flags());
      BboltFormat.putInt(page, element + 4, content - element);
      BboltFormat.putInt(page, element + 8, entry.key().size());
      BboltFormat.putInt(page, element + 12, entry.value().size());
      entry.key().copyTo(page, content);
      content += entry.key().size();
      entry.value().copyTo(page, content);
      content += entry.value().size();
      element += BboltFormat.ELEMENT_BYTES;
    }
  }

  private void addChild(int level, Child child) throws IOException {
    if (level == branches.size()) {
      branches.add(new Branch());
    }
    Branch branch = branches.get(level);
    int bytes = BboltFormat.ELEMENT_BYTES + child.firstKey().size();
    // Keep at least two children per branch. Otherwise long keys would create an endless chain of
    // single-child parents.
    if (branch.children.size() > 1 && branch.bytes + bytes > BboltFormat.PAGE_BYTES) {
      flushBranch(level);
    }
    branch.children.add(child);
    branch.bytes += bytes;
  }

  private void flushBranch(int level) throws IOException {
    Branch branch = branches.get(level);
    byte[] page = pages.zeroedBuffer(branch.bytes);
    BboltFormat.putHeader(
        page,
        pages.nextPageId(),
        BboltFormat.BRANCH_PAGE,
        branch.children.size(),
        PageWriter.pageCount(branch.bytes) - 1);
    int element = BboltFormat.PAGE_HEADER_BYTES;
    int content = element + branch.children.size() * BboltFormat.ELEMENT_BYTES;
    for (Child child : branch.children) {
      BboltFormat.putInt(page, element, content - element);
      BboltFormat.putInt(page, element + 4, child.firstKey().size());
      BboltFormat.putLong(page, element + 8, child.page());
      child.firstKey().copyTo(page, content);
      content += child.firstKey().size();
      element += BboltFormat.ELEMENT_BYTES;
    }
    Child written = new Child(branch.children.get(0).firstKey(), pages.write(page, branch.bytes));
    branch.children.clear();
    branch.bytes = BboltFormat.PAGE_HEADER_BYTES;
    branch.written = true;
    addChild(level + 1, written);
  }
}
