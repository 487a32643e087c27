package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.SizeListener;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether the quotas admit the puts of one command, before it writes anything. Confined to
 * the apply thread.
 *
 * <p>A full prefix still takes updates, from its headroom, because Kubernetes updates an object in
 * order to delete it, and a lease in order to stay the leader. A key gets no more than half of the
 * headroom that is left, counting what it has already taken. Keys that are updated all the time
 * therefore leave some for the others, like the queues of a switch with a dynamic threshold.
 */
public final class QuotaCheck {
  /** Enough for the fields and conditions with which Kubernetes marks a deletion. */
  private static final int MAX_GROWTH_BYTES = 4096;

  private final WriteTxn txn;
  private final QuotaTxn quotas;
  private final NavigableMap<ByteString, Put> puts = new TreeMap<>(KeyComparator::compare);
  private final List<KeyRange> deletions = new ArrayList<>();
  private boolean repeatsKey;

  private record Put(PrefixQuota quota, ByteString key, QuotaUsage change) {}

  public QuotaCheck(WriteTxn txn, QuotaTxn quotas) {
    this.txn = txn;
    this.quotas = quotas;
  }

  /** Adds a put that has passed validation. */
  public void add(PutRequest request) {
    ByteString key = request.getKey();
    PrefixQuota quota = quotas.find(key);
    if (quota != null) {
      int before = txn.get(key, false) == null ? SizeListener.ABSENT : txn.valueBytes(key);
      int after = request.getIgnoreValue() ? before : request.getValue().size();
      Put put = new Put(quota, key, QuotaUsage.ofChange(key, before, after));
      repeatsKey |= puts.put(key, put) != null;
    }
  }

  /** Adds a deletion. It makes no room, because what it deletes becomes history. */
  public void add(KeyRange deleted) {
    deletions.add(deleted);
  }

  /**
   * Returns whether the command changes a key with a quota twice, which etcd's check for duplicate
   * keys does not always notice. The store would keep a version that no count can find.
   */
  public boolean repeatsKey() {
    return repeatsKey
        || deletions.stream().anyMatch(range -> !range.isEmpty() && !range.partOf(puts).isEmpty());
  }

  /** Returns the rejection by the first quota that has no room, if any. */
  public Optional<QuotaRejection> rejection() {
    if (puts.size() == 1) {
      return rejection(List.of(puts.firstEntry().getValue())); // most commands need no grouping
    }
    Map<PrefixQuota, List<Put>> byQuota =
        puts.values().stream()
            .collect(Collectors.groupingBy(Put::quota, LinkedHashMap::new, Collectors.toList()));
    return byQuota.values().stream().map(this::rejection).flatMap(Optional::stream).findFirst();
  }

  private Optional<QuotaRejection> rejection(List<Put> ofQuota) {
    PrefixQuota quota = ofQuota.getFirst().quota();
    QuotaUsage added = QuotaUsage.NONE;
    for (Put put : ofQuota) {
      added = added.plus(put.change());
    }
    if (added.keys() > 0
        && quota.maxKeys() > 0
        && quota.usage().keys() + added.keys() > quota.maxKeys()) {
      return Optional.of(new QuotaRejection(EtcdError.PREFIX_KEYS_EXCEEDED, quota));
    }
    return quota.hasRoomFor(added.bytes()) || (added.keys() == 0 && fitsHeadroom(quota, ofQuota))
        ? Optional.empty()
        : Optional.of(new QuotaRejection(EtcdError.PREFIX_BYTES_EXCEEDED, quota));
  }

  private boolean fitsHeadroom(PrefixQuota quota, List<Put> updates) {
    long largest = updates.stream().mapToLong(update -> update.change().bytes()).max().orElse(0);
    long share = (quota.maxBytes() + quota.headroomBytesWith(largest) - quota.usage().bytes()) / 2;
    long since = Math.max(quota.admittedAt(), txn.compactRevision());
    for (Put update : updates) {
      share -= update.change().bytes() * (1 + txn.putsAfter(update.key(), since));
      if (share < 0 || update.change().currentBytes() > MAX_GROWTH_BYTES) {
        return false;
      }
    }
    return true;
  }
}
