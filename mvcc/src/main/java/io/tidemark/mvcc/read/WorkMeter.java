package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.rocksdb.GapCache;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the work of a write transaction's reads, in {@link WorkUnits}.
 *
 * <p>The units decide the outcome of commands, so changing a weight, or what a read visits, needs a
 * new feature level. They must follow from the logical content of the store: never from a cache,
 * the format of a row, the count index or the progress of physical compaction. Confined to the
 * apply thread once it is started.
 */
public final class WorkMeter {
  /** Ordinary entries end sooner, and so never pay for a {@link GapCache}. */
  private static final long GAP_CACHE_DELAY_NANOS = 100_000_000;

  private final Map<ColumnFamily, GapCache> gapCaches = new EnumMap<>(ColumnFamily.class);
  private @Nullable LongConsumer listener;
  private long startNanos;

  /** Reports all further work to {@code listener}, which may throw to abort a read. */
  public void start(LongConsumer listener) {
    this.listener = listener;
    startNanos = System.nanoTime();
  }

  public boolean isStarted() {
    return listener != null;
  }

  /** Reports work, and the logical size of the key and value that it has read. */
  public void add(long units, long bytes) {
    if (listener != null) {
      listener.accept(units + WorkUnits.ofBytes(bytes));
    }
  }

  @Nullable GapCache gapCache(StoreReader reader, ColumnFamily family) {
    if (listener == null || System.nanoTime() - startNanos < GAP_CACHE_DELAY_NANOS) {
      return null;
    }
    long compacted = reader.state().compactRevision();
    return gapCaches.computeIfAbsent(
        family,
        absent ->
            new GapCache(
                reader.backend(),
                family,
                row ->
                    family != ColumnFamily.HISTORY
                        || VersionedValue.supersededAt(row.value()) > compacted));
  }
}
