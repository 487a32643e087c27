package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.Child;
import io.tidemark.api.tidemarkpb.ChildrenRequest;
import io.tidemark.api.tidemarkpb.ChildrenResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * Lists one level of the flat key space as a directory tree. Keys that contain the separator after
 * the prefix are grouped into a folder. The lister seeks past each folder, so the cost depends on
 * the size of the result, not of the store. Not thread-safe.
 */
final class KeyTreeLister {
  private static final int MAX_CHILDREN = 1000;
  private static final int DEFAULT_CHILDREN = 200;

  /** A soft limit on the keys of one response, because they may be long. */
  static final int MAX_KEY_BYTES = 1 << 20;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final ReadView view;
  private final ReadableKeys readable;
  private final ChildrenRequest request;
  private final KeyRange prefixRange;
  private final int limit;
  private final ChildrenResponse.Builder response = ChildrenResponse.newBuilder();

  /** No earlier key belongs to a further child; null if there can be none. */
  private @Nullable ByteString nextKey;

  /** Whether the last scan stopped at a folder, which the next one skips. */
  private boolean atFolder;

  private long keyBytes;

  private KeyTreeLister(ReadView view, ReadableKeys readable, ChildrenRequest request) {
    this.view = view;
    this.readable = readable;
    this.request = request;
    this.prefixRange = KeyRange.prefix(request.getPrefix());
    this.limit = limit(request.getLimit());
    ByteString after = request.getAfter();
    this.nextKey = after.isEmpty() ? prefixRange.key() : keyAfter(after, endOfFolder(after) >= 0);
  }

  /**
   * Returns the response without a header. If the request has {@code after}, it must start with the
   * prefix, and the listing resumes after it.
   *
   * @throws io.tidemark.mvcc.model.RevisionException if the requested revision is compacted or in
   *     the future
   */
  static ChildrenResponse.Builder list(
      ReadView view, ReadableKeys readable, ChildrenRequest request) {
    KeyTreeLister lister = new KeyTreeLister(view, readable, request);
    readable.within(lister.prefixRange).forEach(lister::walk);
    if (request.getCount()) {
      lister.response.setCount(lister.count(lister.prefixRange));
    }
    return lister.response;
  }

  /** Lists one readable part. A folder of an earlier part may extend into it or beyond it. */
  private void walk(KeyRange part) {
    while (nextKey != null && !response.getMore()) {
      ByteString start = KeyComparator.compare(nextKey, part.key()) > 0 ? nextKey : part.key();
      KeyRange remaining = new KeyRange(start, part.rangeEnd());
      atFolder = false;
      if (!remaining.isEmpty()) {
        view.forEach(remaining, request.getRevision(), true, this::visit);
      }
      if (!atFolder) {
        return;
      }
    }
  }

  private long count(KeyRange range) {
    return readable.within(range).stream()
        .mapToLong(part -> view.count(part, request.getRevision()))
        .sum();
  }

  private boolean visit(KeyValue kv) {
    if (response.getChildrenCount() == limit || keyBytes > MAX_KEY_BYTES) {
      response.setMore(true);
      return false;
    }
    ByteString key = kv.getKey();
    keyBytes += key.size();
    view.reserveResponseBytes(2L * key.size()); // as read and as sent
    int folderEnd = endOfFolder(key);
    if (folderEnd < 0) {
      response.addChildren(
          Child.newBuilder()
              .setKey(key)
              .setModRevision(kv.getModRevision())
              .setVersion(kv.getVersion())
              .setLease(kv.getLease())
              .setValueSize(kv.getValue().size()));
      return true;
    }
    ByteString folder = key.substring(0, folderEnd);
    Child.Builder child = Child.newBuilder().setKey(folder).setFolder(true);
    if (request.getCount()) {
      child.setCount(count(KeyRange.prefix(folder)));
    }
    response.addChildren(child);
    nextKey = keyAfter(folder, true);
    atFolder = true;
    return false;
  }

  /** Returns the smallest key that can belong to the next child, or null if there is none. */
  private static @Nullable ByteString keyAfter(ByteString child, boolean folder) {
    if (!folder) {
      return child.concat(ZERO);
    }
    KeyRange inside = KeyRange.prefix(child);
    return inside.isUnbounded() ? null : inside.rangeEnd();
  }

  private int endOfFolder(ByteString key) {
    return endOfSeparator(key, request.getPrefix().size(), request.getSeparator());
  }

  /** Returns the index after the first separator that starts at or after {@code from}, or -1. */
  static int endOfSeparator(ByteString key, int from, ByteString separator) {
    for (int i = from; i + separator.size() <= key.size(); i++) {
      if (key.byteAt(i) == separator.byteAt(0) && key.substring(i).startsWith(separator)) {
        return i + separator.size();
      }
    }
    return -1;
  }

  static int limit(int requestedChildren) {
    return ConsoleService.clampLimit(requestedChildren, DEFAULT_CHILDREN, MAX_CHILDREN);
  }
}
