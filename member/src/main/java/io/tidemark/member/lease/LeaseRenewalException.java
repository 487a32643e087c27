package io.tidemark.member.lease;

/**
 * Indicates that a renewal attempt failed. The renewals may or may not be in the log; retrying is
 * safe.
 */
final class LeaseRenewalException extends Exception {
  private static final long serialVersionUID = 1;

  LeaseRenewalException() {
    super("lease renewal attempt failed", null, false, false);
  }
}
