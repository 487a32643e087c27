package io.tidemark.standby.copy;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.StandbyException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compares the keys of the standby with those of the source. Methods block, and throw a {@link
 * StandbyException} that names the first difference.
 */
public record StoreVerifier(SourceConnection source) {
  private static final int PAGE_KEYS = 2048;
  private static final int PAGE_BYTES = 2 << 20;
  private static final int ATTEMPTS = 3;

  /**
   * Compares all keys, with their values, revisions, versions and leases, at a current revision.
   *
   * @param checkpoint called after each page; throws to end the comparison
   */
  public VerifyStandbyResponse.Builder compareKeys(Runnable checkpoint) {
    for (int attempt = 1; ; attempt++) {
      try (ReadView view = currentView()) {
        return VerifyStandbyResponse.newBuilder()
            .setRevision(view.revision())
            .setKeys(comparePages(view, checkpoint));
      } catch (StatusRuntimeException e) {
        if (!StandbyException.is(e, EtcdError.COMPACTED)) {
          throw e;
        }
        if (attempt == ATTEMPTS) {
          throw new StandbyException(
              "the source keeps compacting the revision that is being compared; let it keep more history");
        }
      }
    }
  }

  /** Compares the number of keys at a current revision, which it returns. */
  public long compareCount() {
    try (ReadView view = currentView()) {
      long expected =
          source
              .member()
              .scan(range(SourceMember.ZERO, SourceMember.ZERO, view).setCountOnly(true))
              .getCount();
      long actual = view.count(KeyRange.ALL, 0);
      if (actual != expected) {
        throw differs(
            view, "the source has %d keys, and the standby %d".formatted(expected, actual));
      }
      return view.revision();
    }
  }

  private ReadView currentView() {
    while (true) {
      source.local().awaitRevision(source.revision());
      ReadView view = source.local().store().completeView();
      if (view != null) {
        return view;
      }
    }
  }

  /**
   * Each request ends where a local page does, because etcd counts all keys up to the range end.
   */
  private long comparePages(ReadView view, Runnable checkpoint) {
    long keys = 0;
    ByteString start = SourceMember.ZERO;
    while (true) {
      List<KeyValue> page = readPage(view, start);
      ByteString end =
          page.isEmpty() ? SourceMember.ZERO : page.getLast().getKey().concat(SourceMember.ZERO);
      compare(view, page, source.member().scan(range(start, end, view).setLimit(page.size() + 1L)));
      if (page.isEmpty()) {
        return keys;
      }
      keys += page.size();
      start = end;
      checkpoint.run();
    }
  }

  private static RangeRequest.Builder range(ByteString start, ByteString end, ReadView view) {
    return RangeRequest.newBuilder().setKey(start).setRangeEnd(end).setRevision(view.revision());
  }

  private static List<KeyValue> readPage(ReadView view, ByteString start) {
    List<KeyValue> page = new ArrayList<>();
    AtomicLong bytes = new AtomicLong();
    view.forEach(
        KeyRange.from(start),
        0,
        true,
        kv -> {
          page.add(kv);
          return bytes.addAndGet(kv.getSerializedSize()) < PAGE_BYTES && page.size() < PAGE_KEYS;
        });
    return page;
  }

  private static void compare(ReadView view, List<KeyValue> copies, RangeResponse response) {
    List<KeyValue> originals = response.getKvsList();
    if (!copies.equals(originals)) {
      KeyValue first =
          Sets.symmetricDifference(Set.copyOf(copies), Set.copyOf(originals)).stream()
              .min(Comparator.comparing(KeyValue::getKey, KeyComparator::compare))
              .orElseThrow();
      throw differs(view, "see the key " + StandbyException.quote(first.getKey()));
    }
  }

  private static StandbyException differs(ReadView view, String how) {
    return new StandbyException(
        "the standby differs from its source at revision %d: %s. Check that the source's members agree with `etcdctl endpoint hashkv --cluster`, and create a new standby"
            .formatted(view.revision(), how));
  }
}
