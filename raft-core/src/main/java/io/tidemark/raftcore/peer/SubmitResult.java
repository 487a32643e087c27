package io.tidemark.raftcore.peer;

import io.tidemark.api.peerpb.ForwardResponse;

/** The outcome of one attempt to append an entry to the leader's log. */
public enum SubmitResult {
  /** The entry was applied on the leader. */
  APPLIED,
  /** This attempt did not append the entry and never will. */
  REJECTED,
  /** The entry may have been appended. */
  UNKNOWN;

  public ForwardResponse toProto() {
    ForwardResponse.Result result =
        switch (this) {
          case APPLIED -> ForwardResponse.Result.APPLIED;
          case REJECTED -> ForwardResponse.Result.REJECTED;
          case UNKNOWN -> ForwardResponse.Result.UNKNOWN;
        };
    return ForwardResponse.newBuilder().setResult(result).build();
  }

  static SubmitResult fromProto(ForwardResponse response) {
    return switch (response.getResult()) {
      case APPLIED -> APPLIED;
      case REJECTED -> REJECTED;
      case UNKNOWN, UNRECOGNIZED -> UNKNOWN;
    };
  }
}
