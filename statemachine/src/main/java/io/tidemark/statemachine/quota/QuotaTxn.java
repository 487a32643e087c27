package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.CountQuotasRequest;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.quota.QuotaTable.Slot;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the quotas while one log entry is applied, and charges them for the entry's
 * changes. These are visible here at once, but reach the shared {@link QuotaTable} only in {@link
 * #publish}. Confined to the apply thread.
 */
public final class QuotaTxn {
  private static final int MAX_QUOTAS = 10_000;

  private final WriteTxn txn;
  private final long index;
  private final QuotaTable table;
  private final Map<Slot, PrefixQuota> changed = new HashMap<>();
  private NavigableMap<ByteString, Slot> slots;

  /** The last slot that was found. A put is checked and then charged. */
  private @Nullable Slot recent;

  private boolean ownsSlots;
  private boolean corrected;

  public QuotaTxn(WriteTxn txn, long index, QuotaTable table) {
    this.txn = txn;
    this.index = index;
    this.table = table;
    this.slots = table.slots();
    if (!slots.isEmpty()) {
      txn.setSizeListener(this::charge);
    }
  }

  /** Returns whether there is no quota, so that no write needs a check. */
  public boolean isEmpty() {
    return slots.isEmpty();
  }

  /** Returns the quota that covers a key, or null. */
  @Nullable PrefixQuota find(ByteString key) {
    Slot slot = slotOf(key);
    return slot == null ? null : current(slot);
  }

  private @Nullable Slot slotOf(ByteString key) {
    if (recent == null || !key.startsWith(recent.quota.prefix())) {
      recent = QuotaTable.find(slots, key);
    }
    return recent;
  }

  private PrefixQuota current(Slot slot) {
    return changed.getOrDefault(slot, slot.quota);
  }

  private void charge(ByteString key, int oldValueBytes, int newValueBytes) {
    Slot slot = slotOf(key);
    if (slot != null) {
      QuotaUsage change = QuotaUsage.ofChange(key, oldValueBytes, newValueBytes);
      changed.put(slot, current(slot).changedBy(change, txn.revision() + 1));
    }
  }

  /** Returns the rejection if a quota for this prefix would contain another, or be part of one. */
  public Optional<QuotaRejection> checkNesting(ByteString prefix) {
    Map.Entry<ByteString, Slot> next = slots.higherEntry(prefix);
    return Optional.ofNullable(
            next != null && next.getKey().startsWith(prefix)
                ? current(next.getValue())
                : find(prefix))
        .filter(other -> !prefix.isEmpty() && !other.prefix().equals(prefix))
        .map(other -> new QuotaRejection(EtcdError.QUOTA_NESTED, other));
  }

  /**
   * Creates or changes a quota that has passed {@link #checkNesting}. Returns the error, if any.
   */
  public Optional<EtcdError> set(SetQuotaCommand request) {
    ByteString prefix = ByteString.copyFrom(request.getPrefix().asReadOnlyByteBuffer());
    Slot slot = slots.get(prefix);
    PrefixQuota before =
        slot != null
            ? current(slot)
            : new PrefixQuota(
                prefix, 0, 0, QuotaUsage.NONE, index, PrefixQuota.UNCOUNTED, txn.revision(), 0);
    PrefixQuota after =
        before.withLimits(
            request.hasMaxBytes() ? request.getMaxBytes() : before.maxBytes(),
            request.hasMaxKeys() ? request.getMaxKeys() : before.maxKeys());
    if (!after.isValid()) {
      return Optional.of(EtcdError.INVALID_QUOTA);
    }
    if (slot == null) {
      if (slots.size() >= MAX_QUOTAS) {
        return Optional.of(EtcdError.TOO_MANY_QUOTAS);
      }
      slot = new Slot(after);
      ownSlots().put(prefix, slot);
      txn.setSizeListener(this::charge);
    }
    changed.put(slot, after);
    return Optional.empty();
  }

  /** Deletes a quota. Returns the error, if any. */
  public Optional<EtcdError> delete(ByteString prefix) {
    if (!slots.containsKey(prefix)) {
      return Optional.of(EtcdError.QUOTA_NOT_FOUND);
    }
    changed.remove(ownSlots().remove(prefix));
    recent = null;
    txn.tableDelete(SystemTable.QUOTA, prefix);
    return Optional.empty();
  }

  private NavigableMap<ByteString, Slot> ownSlots() {
    if (!ownsSlots) {
      slots = new TreeMap<>(slots);
      ownsSlots = true;
    }
    return slots;
  }

  /** Applies the result of a {@link QuotaCounter}, except to quotas that it is out of date for. */
  public void correct(CountQuotasRequest request) {
    for (CountQuotasRequest.Correction by : request.getCorrectionsList()) {
      Slot slot = slots.get(by.getPrefix());
      if (slot != null && current(slot).generation() == by.getGeneration()) {
        QuotaUsage difference =
            new QuotaUsage(
                by.getKeys(), by.getCurrentBytes(), by.getHistoryBytes(), by.getReservedBytes());
        changed.put(
            slot, current(slot).correctedBy(difference, index, request.getCompactRevision()));
        corrected = true;
      }
    }
  }

  /** Writes the changed quotas to the entry's transaction. Must be called before it commits. */
  public void flush() {
    changed.forEach((_, quota) -> txn.tablePut(SystemTable.QUOTA, quota.prefix(), quota.encode()));
  }

  /**
   * Publishes the entry's changes. Must be called just before its transaction commits, so that the
   * store is never larger than the usage explains.
   */
  public void publish() {
    changed.forEach((slot, quota) -> slot.quota = quota);
    if (ownsSlots || corrected) {
      table.publish(slots);
    }
  }
}
