package io.tidemark.statemachine.quota;

import com.google.protobuf.TextFormat;
import io.tidemark.api.errors.EtcdError;
import java.util.Locale;

/**
 * Why a quota has made a command fail.
 *
 * @param quota the quota at that moment
 */
public record QuotaRejection(EtcdError error, PrefixQuota quota) {
  /** Returns the message for the client, in printable ASCII. */
  public String message() {
    QuotaUsage usage = quota.usage();
    String prefix = '"' + TextFormat.escapeBytes(quota.prefix()) + '"';
    String detail =
        switch (error) {
          case PREFIX_BYTES_EXCEEDED ->
              "%s uses %s of %s, of which %s is history, and has no room for this write; delete keys and wait for a compaction, or raise the quota"
                  .formatted(
                      prefix,
                      size(usage.bytes()),
                      size(quota.maxBytes()),
                      size(usage.historyBytes()));
          case PREFIX_KEYS_EXCEEDED ->
              "%s has %s of %s keys; delete keys, or raise the quota"
                  .formatted(prefix, usage.keys(), quota.maxKeys());
          default -> prefix + " has one; change that quota, or delete it first";
        };
    return error.message() + ": " + detail;
  }

  private static String size(long bytes) {
    return bytes < 1 << 20
        ? bytes + " bytes"
        : String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
  }
}
