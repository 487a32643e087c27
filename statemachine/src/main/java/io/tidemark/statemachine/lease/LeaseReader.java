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

/** Leases as a view shows them. Thread: the one that holds the view; blocks on disk. */
public final class LeaseReader {
  /** Heap for a listed key, besides its bytes as they are read and as they are sent. */
  private static final int KEY_OVERHEAD_BYTES = 96;

  private LeaseReader() {}

  /** The lease, or null if there is none. */
  public static @Nullable Lease find(ReadView view, long id) {
    ByteString row = view.tableGet(SystemTable.LEASE, LeaseSchema.encodeId(id));
    return row == null ? null : LeaseSchema.decodeLease(row);
  }

  /** The keys that a lease holds, ascending. They count against the view's response limit. */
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

  /** The keys on leases, for questions of rights. */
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

  /** Visits every lease, ascending by unsigned id. */
  public static void forEach(ReadView view, BiConsumer<Long, Lease> visitor) {
    view.tableScan(
        SystemTable.LEASE,
        (key, row) -> visitor.accept(LeaseSchema.decodeId(key), LeaseSchema.decodeLease(row)));
  }

  /** The newest clock that the log holds, in milliseconds; 0 before the first. */
  public static long clock(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, LeaseSchema.CLOCK_KEY);
    return row == null ? 0 : LeaseSchema.decodeClock(row);
  }
}
