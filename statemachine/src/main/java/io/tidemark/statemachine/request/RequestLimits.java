package io.tidemark.statemachine.request;

/**
 * The request limits that this member's API layer enforces. They may differ between members, so the
 * apply path must never use them.
 *
 * @param maxTxnOps the maximum length of each list in a transaction; a nested transaction gets what
 *     remains after subtracting the longest list of each enclosing one
 * @param maxRequestBytes the maximum serialized size of a proposed request
 */
public record RequestLimits(int maxTxnOps, int maxRequestBytes) {
  public RequestLimits {
    if (maxTxnOps < 0 || maxRequestBytes < 0) {
      throw new IllegalArgumentException(
          "negative limit: maxTxnOps " + maxTxnOps + ", maxRequestBytes " + maxRequestBytes);
    }
  }
}
