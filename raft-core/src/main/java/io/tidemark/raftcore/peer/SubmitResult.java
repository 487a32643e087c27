package io.tidemark.raftcore.peer;

/** The outcome of one attempt to append an entry to the leader's log. */
public enum SubmitResult {
  /** The entry was applied on the leader. */
  APPLIED(0),
  /** This attempt did not append the entry and never will. */
  REJECTED(1),
  /** The entry may have been appended. */
  UNKNOWN(2);

  private static final SubmitResult[] VALUES = values();

  private final int code;

  SubmitResult(int code) {
    this.code = code;
  }

  /** Returns the one-byte wire encoding. */
  int code() {
    return code;
  }

  static SubmitResult fromCode(int code) {
    return code >= 0 && code < VALUES.length ? VALUES[code] : UNKNOWN;
  }
}
