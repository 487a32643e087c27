package io.tidemark.it.security.rpc;

import io.grpc.Status;
import java.util.Set;

/**
 * How a spoilt call ended.
 *
 * @param status of the call; of a watch that was refused inside its stream, that refusal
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

  /** Whether the contract lets a sound server answer so, whatever the request was. */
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
      // As etcd's: what this method doesn't take.
      case UNIMPLEMENTED -> description().startsWith("RangeStream does not support ");
      case ABORTED, DATA_LOSS, RESOURCE_EXHAUSTED, UNAVAILABLE -> false;
    };
  }

  /** Locks and elections answer every refusal with this code. */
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
