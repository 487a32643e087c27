package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import io.tidemark.api.logpb.CountQuotasRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.history.UsageScanner;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Comparator;
import java.util.function.BooleanSupplier;

/**
 * Counts what applying cannot know: all that a new quota covers, and the history that is left after
 * a compaction. The second count passes only the keys that have a history. Blocks on disk I/O.
 */
public final class QuotaCounter {
  /** Keeps the command small. */
  private static final int MAX_CORRECTIONS = 256;

  private final BooleanSupplier cancelled;
  private long keys;
  private long currentBytes;
  private long historyBytes;
  private long reservedBytes;

  private QuotaCounter(BooleanSupplier cancelled) {
    this.cancelled = cancelled;
  }

  /**
   * Returns the command that corrects the usage of some quotas, new ones first. It has no
   * corrections if all are exact.
   *
   * @param cancelled ends the count early, and leaves the unfinished quota out
   */
  public static CountQuotasRequest count(ReadView view, BooleanSupplier cancelled) {
    CountQuotasRequest.Builder request =
        CountQuotasRequest.newBuilder().setCompactRevision(view.compactRevision());
    QuotaTable.read(view).stream()
        .filter(quota ->
            !quota.isCounted()
                || (quota.usage().historyBytes() > 0 && quota.countedAt() < view.compactRevision()))
        .sorted(Comparator.comparingLong(PrefixQuota::countedAt))
        .limit(MAX_CORRECTIONS)
        .forEach(quota -> new QuotaCounter(cancelled).addCorrection(view, quota, request));
    return request.build();
  }

  private void addCorrection(ReadView view, PrefixQuota quota, CountQuotasRequest.Builder request) {
    KeyRange range = KeyRange.prefix(quota.prefix());
    UsageScanner.Visitor visitor = (key, _, bytes, isCurrent) -> visit(key, bytes, isCurrent);
    boolean finished =
        quota.isCounted()
            ? view.scanUsageOfChangedKeys(range, visitor)
            : view.scanUsage(range, Long.MAX_VALUE, visitor);
    if (!finished) {
      return;
    }
    QuotaUsage stored = quota.usage();
    CountQuotasRequest.Correction.Builder correction =
        request
            .addCorrectionsBuilder()
            .setPrefix(quota.prefix())
            .setGeneration(quota.generation())
            .setHistoryBytes(historyBytes - stored.historyBytes());
    if (!quota.isCounted()) {
      correction
          .setKeys(keys - stored.keys())
          .setCurrentBytes(currentBytes - stored.currentBytes())
          .setReservedBytes(reservedBytes - stored.reservedBytes());
    }
  }

  private boolean visit(ByteString key, int bytes, boolean isCurrent) {
    if (isCurrent) {
      keys++;
      currentBytes += bytes;
      reservedBytes += WriteTxn.logicalBytes(key, 0);
    } else {
      historyBytes += bytes;
    }
    return !cancelled.getAsBoolean();
  }
}
