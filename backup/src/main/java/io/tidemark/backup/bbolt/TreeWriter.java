package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Bulk-loads one bucket's B+tree from keys in ascending order. A node is written as soon as it is
 * full, children before their parent, so only one node per level is in memory. Not thread-safe.
 */
final class TreeWriter {
  /** A bucket up to this size gets no page of its own; it is stored inline in the parent bucket. */
  private static final int MAX_INLINE_BYTES = BboltFormat.PAGE_BYTES / 4;

  /**
   * The size at which a leaf is full. It continues in overflow pages, of which only the last is
   * partly empty. A leaf of one page would be half empty with values of 2 KiB. etcd splits a leaf
   * into its usual size when it first changes it.
   */
  private static final int FULL_LEAF_BYTES = 16 * BboltFormat.PAGE_BYTES;

  private record Leaf(int flags, ByteString key, Value value) {}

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

  void add(int flags, ByteString key, Value value) throws IOException {
    if (ByteString.unsignedLexicographicalComparator().compare(lastKey, key) >= 0) {
      throw new IllegalArgumentException("keys must be added in ascending order");
    }
    lastKey = key;
    int bytes = Math.addExact(BboltFormat.ELEMENT_BYTES + key.size(), value.size());
    leaf.add(new Leaf(flags, key, value));
    leafBytes = Math.addExact(leafBytes, bytes);
    if (leafBytes >= FULL_LEAF_BYTES) {
      flushLeaf();
    }
  }

  boolean holdsEntries() {
    return !leaf.isEmpty();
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
  Value finish() throws IOException {
    if (branches.isEmpty() && leafBytes <= MAX_INLINE_BYTES) {
      byte[] element = new byte[BboltFormat.BUCKET_HEADER_BYTES + leafBytes];
      if (!pages.isMeasuring()) {
        byte[] page = new byte[leafBytes];
        BboltFormat.putHeader(page, 0, BboltFormat.LEAF_PAGE, leaf.size(), 0);
        fillLeaf(page);
        System.arraycopy(page, 0, element, BboltFormat.BUCKET_HEADER_BYTES, leafBytes);
      }
      return Value.of(ByteString.copyFrom(element));
    }
    byte[] element = new byte[BboltFormat.BUCKET_HEADER_BYTES];
    BboltFormat.putLong(element, 0, finishPages());
    return Value.of(ByteString.copyFrom(element));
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
    long page = pages.write(BboltFormat.LEAF_PAGE, leaf.size(), leafBytes, this::fillLeaf);
    leaf.clear();
    leafBytes = BboltFormat.PAGE_HEADER_BYTES;
    addChild(0, new Child(first, page));
  }

  private void fillLeaf(byte[] page) throws IOException {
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
    long id =
        pages.write(
            BboltFormat.BRANCH_PAGE,
            branch.children.size(),
            branch.bytes,
            page -> fillBranch(branch, page));
    Child written = new Child(branch.children.get(0).firstKey(), id);
    branch.children.clear();
    branch.bytes = BboltFormat.PAGE_HEADER_BYTES;
    branch.written = true;
    addChild(level + 1, written);
  }

  private static void fillBranch(Branch branch, byte[] page) {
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
  }
}
