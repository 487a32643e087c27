package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads leases from a view of the store. Must be called on the thread that owns the view; blocks on
 * disk I/O.
 */
public final class LeaseReader {
  /**
   * Heap overhead charged to the response size limit for each returned key, in addition to the two
   * copies of its bytes (as read and as sent).
   */
  private static final int KEY_OVERHEAD_BYTES = 96;

  private LeaseReader() {}

  /** Returns the lease, or null if it does not exist. */
  public static @Nullable Lease find(ReadView view, long id) {
    ByteString row = view.tableGet(SystemTable.LEASE, LeaseSchema.encodeId(id));
    return row == null ? null : LeaseSchema.decodeLease(row);
  }

  /**
   * Returns the keys attached to a lease in ascending order. They count against the view's response
   * size limit.
   */
  public static List<ByteString> keys(ReadView view, long id) {
    List<ByteString> keys = new ArrayList<>();
    keyLookup(view)
        .allKeysMatch(
            id,
            key -> {
              view.reserveResponseBytes(KEY_OVERHEAD_BYTES + 2L * key.size());
              return keys.add(key);
            });
    return keys;
  }

  /** Returns a lookup of the keys attached to leases, for permission checks. */
  public static LeaseKeyLookup keyLookup(ReadView view) {
    return new LeaseKeyLookup() {
      @Override
      public boolean allKeysMatch(long lease, Predicate<ByteString> predicate) {
        return scan(LeaseAttachments.prefix(lease), predicate);
      }

      @Override
      public boolean allKeysMatch(Predicate<ByteString> predicate) {
        return scan(ByteString.EMPTY, predicate);
      }

      private boolean scan(ByteString prefix, Predicate<ByteString> predicate) {
        return view.tableScanWhile(
            SystemTable.LEASE_KEY,
            prefix,
            (rowKey, empty) -> predicate.test(LeaseAttachments.attachedKey(rowKey)));
      }
    };
  }

  /** Visits every lease in unsigned ID order. */
  public static void forEach(ReadView view, BiConsumer<Long, Lease> visitor) {
    view.tableScan(
        SystemTable.LEASE,
        (key, row) -> visitor.accept(LeaseSchema.decodeId(key), LeaseSchema.decodeLease(row)));
  }
}
