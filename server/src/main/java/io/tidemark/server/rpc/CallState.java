package io.tidemark.server.rpc;

/**
 * The state of a {@link Responder}. A call starts in {@link #WAITING}, and each {@code after}
 * method gives the transitions of one event. The event leaves all other states as they are.
 */
enum CallState {
  /** Nothing has been sent. */
  WAITING,
  /** The headers have been sent, and a message or the status may follow. */
  RESPONDING,
  /** A large message is being sent at the pace of the client. */
  IN_PARTS,
  // The same three for a write that has taken effect, which no error may deny.
  APPLIED_WAITING,
  APPLIED_RESPONDING,
  APPLIED_IN_PARTS,
  /** The call has its status, which the client may not have taken yet. */
  CLOSED,
  /** The call has been fully written or cancelled. This can happen in any state, and is final. */
  ENDED;

  CallState afterApply() {
    return switch (this) {
      case WAITING -> APPLIED_WAITING;
      case RESPONDING -> APPLIED_RESPONDING;
      case IN_PARTS -> APPLIED_IN_PARTS;
      default -> this;
    };
  }

  CallState afterHeaders() {
    return this == WAITING ? RESPONDING : this == APPLIED_WAITING ? APPLIED_RESPONDING : this;
  }

  CallState afterFirstPart() {
    return this == RESPONDING ? IN_PARTS : this == APPLIED_RESPONDING ? APPLIED_IN_PARTS : this;
  }

  CallState afterLastPart() {
    return this == IN_PARTS ? RESPONDING : this == APPLIED_IN_PARTS ? APPLIED_RESPONDING : this;
  }

  CallState afterStatus() {
    return isOpen() ? CLOSED : this;
  }

  boolean isOpen() {
    return this != CLOSED && this != ENDED;
  }

  boolean isInParts() {
    return this == IN_PARTS || this == APPLIED_IN_PARTS;
  }

  boolean isApplied() {
    return this == APPLIED_WAITING || this == APPLIED_RESPONDING || this == APPLIED_IN_PARTS;
  }
}
