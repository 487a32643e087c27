package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The quotas as of the last applied entry, in memory. Thread-safe; no instance method blocks. Only
 * a {@link QuotaTxn} changes them.
 */
public final class QuotaTable {
  /** Never changed once it is published. A write changes only the slot of its quota. */
  private volatile NavigableMap<ByteString, Slot> slots = new TreeMap<>(KeyComparator::compare);

  private volatile boolean hasUncounted;

  /** The place of one quota for as long as it exists. */
  static final class Slot {
    volatile PrefixQuota quota;

    Slot(PrefixQuota quota) {
      this.quota = quota;
    }
  }

  private QuotaTable() {}

  /** Loads the quotas of a store. Blocks on disk I/O. */
  public static QuotaTable load(ReadView view) {
    NavigableMap<ByteString, Slot> slots = new TreeMap<>(KeyComparator::compare);
    read(view).forEach(quota -> slots.put(quota.prefix(), new Slot(quota)));
    QuotaTable table = new QuotaTable();
    table.publish(slots);
    return table;
  }

  /** Returns the quotas of a view, in the order of their prefixes. Blocks on disk I/O. */
  public static List<PrefixQuota> read(ReadView view) {
    List<PrefixQuota> quotas = new ArrayList<>();
    view.tableScan(SystemTable.QUOTA, (prefix, row) -> quotas.add(PrefixQuota.decode(prefix, row)));
    return quotas;
  }

  public boolean isEmpty() {
    return slots.isEmpty();
  }

  /** Returns whether a quota waits for its first count. */
  public boolean hasUncounted() {
    return hasUncounted;
  }

  /** Returns the quotas in the order of their prefixes. */
  public List<PrefixQuota> all() {
    return slots.values().stream().map(slot -> slot.quota).toList();
  }

  /** Returns the quota that covers a key, or null. */
  public @Nullable PrefixQuota find(ByteString key) {
    Slot slot = find(slots, key);
    return slot == null ? null : slot.quota;
  }

  /** Quotas do not nest, so only the last prefix that is not above the key can match. */
  static @Nullable Slot find(NavigableMap<ByteString, Slot> slots, ByteString key) {
    Map.Entry<ByteString, Slot> floor = slots.floorEntry(key);
    return floor != null && key.startsWith(floor.getKey()) ? floor.getValue() : null;
  }

  NavigableMap<ByteString, Slot> slots() {
    return slots;
  }

  void publish(NavigableMap<ByteString, Slot> changed) {
    slots = changed;
    hasUncounted = !changed.values().stream().allMatch(slot -> slot.quota.isCounted());
  }
}
