package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Leases as a view shows them. Thread: the one that holds the view; blocks on disk. */
public final class LeaseReader {
  private LeaseReader() {}

  /** The lease, or null if there is none. */
  public static @Nullable Lease find(ReadView view, long id) {
    ByteString row = view.tableGet(SystemTable.LEASE, LeaseSchema.encodeId(id));
    return row == null ? null : LeaseSchema.decodeLease(row);
  }

  /** The keys that a lease holds, ascending. */
  public static List<ByteString> keys(ReadView view, long id) {
    List<ByteString> keys = new ArrayList<>();
    view.tableScan(
        SystemTable.LEASE_KEY,
        LeaseSchema.encodeId(id),
        (attachment, emptyValue) -> keys.add(LeaseSchema.decodeAttachedKey(attachment)));
    return keys;
  }

  /** The keys on leases, for questions of rights. */
  public static LeaseKeyLookup keyLookup(ReadView view) {
    return new LeaseKeyLookup() {
      @Override
      public List<ByteString> keysOf(long lease) {
        return keys(view, lease);
      }

      @Override
      public List<ByteString> allKeys() {
        List<ByteString> keys = new ArrayList<>();
        view.tableScan(
            SystemTable.LEASE_KEY,
            (attachment, emptyValue) -> keys.add(LeaseSchema.decodeAttachedKey(attachment)));
        return keys;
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
