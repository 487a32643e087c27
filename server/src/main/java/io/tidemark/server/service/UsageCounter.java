package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.Usage;
import io.tidemark.api.tidemarkpb.UsageCursor;
import io.tidemark.api.tidemarkpb.UsageRequest;
import io.tidemark.api.tidemarkpb.UsageResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Sums one page of the versions below a prefix, by folder and key. Pages are short and share no
 * view, so a scan of any size neither occupies a thread nor delays compaction. Not thread-safe.
 */
final class UsageCounter {
  private static final Duration RECENT = Duration.ofMinutes(5);
  private static final int MAX_VERSIONS = 10_000;

  private final ReadView view;
  private final UsageRequest request;
  private final UsageCursor.Builder cursor;
  private final UsageResponse.Builder response = UsageResponse.newBuilder();
  private final List<Usage.Builder> children = new ArrayList<>();
  private int versions;
  private long keyBytes;

  private UsageCounter(ReadView view, UsageRequest request) {
    this.view = view;
    this.request = request;
    this.cursor = request.getCursor().toBuilder();
  }

  /**
   * Returns the response without a header. A cursor must have a key with the prefix, and a positive
   * revision.
   */
  static UsageResponse.Builder count(
      ReadView view, ReadableKeys readable, UsageRequest request, long nowMillis) {
    UsageCounter counter = new UsageCounter(view, request);
    KeyRange range = KeyRange.prefix(request.getPrefix());
    if (!request.hasCursor()) {
      counter.cursor.setKey(range.key()).setRevision(Long.MAX_VALUE);
      counter.response.setCount(
          readable.within(range).stream().mapToLong(part -> view.count(part, 0)).sum());
      counter.findRecentPeriod(nowMillis);
      counter.response.addAllQuotas(QuotaRpcs.find(view, request.getPrefix(), readable));
    }
    UsageCursor start = counter.cursor.build();
    for (KeyRange part : readable.within(new KeyRange(start.getKey(), range.rangeEnd()))) {
      long before = part.key().equals(start.getKey()) ? start.getRevision() : Long.MAX_VALUE;
      if (!view.scanUsage(part, before, counter::visit)) {
        counter.response.setCursor(counter.cursor);
        break;
      }
    }
    counter.addLargestChildren();
    return counter.response;
  }

  /** Revisions that were restored from a snapshot of etcd have no time, and are not recent. */
  private void findRecentPeriod(long nowMillis) {
    long start = nowMillis - RECENT.toMillis();
    RevisionStamp oldest = StampTable.ceiling(view, 0);
    long from =
        oldest == null ? view.revision() : Math.max(oldest.first() - 1, view.compactRevision());
    cursor.setRecentRevision(StampTable.skipTo(view, from, start));
    if (oldest != null && view.compactRevision() > 1) {
      start = Math.max(start, oldest.timeMillis());
    }
    response.setRecentMillis(Math.max(0, nowMillis - start));
  }

  private boolean visit(ByteString key, long revision, int bytes, boolean isCurrent) {
    if (versions++ == MAX_VERSIONS || keyBytes > KeyTreeLister.MAX_KEY_BYTES) {
      return false;
    }
    keyBytes += key.size();
    cursor.setKey(key).setRevision(revision);
    ByteString name = childOf(key);
    if (children.isEmpty() || !children.get(children.size() - 1).getKey().equals(name)) {
      view.reserveResponseBytes(2L * key.size()); // as read and as sent
      children.add(Usage.newBuilder().setKey(name));
    }
    for (Usage.Builder sum :
        List.of(children.get(children.size() - 1), response.getTotalBuilder())) {
      if (isCurrent) {
        sum.setKeys(sum.getKeys() + 1).setCurrentBytes(sum.getCurrentBytes() + bytes);
      } else {
        sum.setHistoryBytes(sum.getHistoryBytes() + bytes);
      }
      sum.setRecentWrites(sum.getRecentWrites() + (revision > cursor.getRecentRevision() ? 1 : 0));
    }
    return true;
  }

  private ByteString childOf(ByteString key) {
    int end = request.getPrefix().size();
    for (int level = 0; level < Math.max(1, request.getDepth()); level++) {
      end = KeyTreeLister.endOfSeparator(key, end, request.getSeparator());
      if (end < 0) {
        return key;
      }
    }
    return key.substring(0, end);
  }

  private void addLargestChildren() {
    if (children.size() > 2) {
      List<Usage.Builder> complete = children.subList(1, children.size() - 1);
      complete.sort(
          Comparator.comparingLong(sum -> -sum.getCurrentBytes() - sum.getHistoryBytes()));
      int kept = Math.min(complete.size(), KeyTreeLister.limit(request.getLimit()));
      complete.subList(kept, complete.size()).clear();
    }
    children.forEach(response::addChildren);
  }
}
