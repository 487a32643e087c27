package io.tidemark.it.security.rpc;

import io.grpc.Status;
import java.util.Set;

/**
 * The result of one fuzzed call.
 *
 * @param status the call's status, or PERMISSION_DENIED for a watch that was canceled within its
 *     stream
 */
record FuzzResult(FuzzSeed seed, Status status) {
  private static final Set<String> EXPECTED_UNKNOWN_ERRORS =
      Set.of(
          "bcrypt: password length exceeds 72 bytes",
          "auth: authentication failed, password was given for no password user",
          "etcdserver: unknown method",
          "etcdserver: re-configuration failed due to not enough started members");

  private String description() {
    return String.valueOf(status.getDescription());
  }

  /** Returns whether a correct server may return this status for an arbitrary request. */
  boolean isAcceptable() {
    return switch (status.getCode()) {
      case OK,
          INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          UNAUTHENTICATED,
          FAILED_PRECONDITION,
          OUT_OF_RANGE ->
          true;
      case CANCELLED, DEADLINE_EXCEEDED -> seed.mayBlock();
      case INTERNAL -> description().startsWith("grpc: error unmarshalling request: ");
      case UNKNOWN ->
          EXPECTED_UNKNOWN_ERRORS.contains(description())
              || (isLockOrElection() && !isInternalError());
      // Like etcd, RangeStream rejects the options that it does not support with this code.
      case UNIMPLEMENTED -> description().startsWith("RangeStream does not support ");
      case ABORTED, DATA_LOSS, RESOURCE_EXHAUSTED, UNAVAILABLE -> false;
    };
  }

  /**
   * Returns whether the call went to the Lock or Election service, which report every error as
   * UNKNOWN.
   */
  private boolean isLockOrElection() {
    return seed.name().startsWith("v3");
  }

  private boolean isInternalError() {
    return description().contains("internal error") || description().equals("null");
  }

  @Override
  public String toString() {
    return seed.name() + ": " + status.getCode() + " " + status.getDescription();
  }
}
