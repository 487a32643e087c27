package io.tidemark.raftcore.peer;

/** What is known of an entry after an attempt to get it into the log. */
public enum SubmitResult {
  /** Applied on the leader. */
  APPLIED(0),
  /** Not appended, and never will be by this attempt. */
  REJECTED(1),
  /** Perhaps appended. */
  UNKNOWN(2);

  private static final SubmitResult[] VALUES = values();

  private final int code;

  SubmitResult(int code) {
    this.code = code;
  }

  /** The byte that stands for it on the wire. */
  int code() {
    return code;
  }

  static SubmitResult fromCode(int code) {
    return code >= 0 && code < VALUES.length ? VALUES[code] : UNKNOWN;
  }
}
