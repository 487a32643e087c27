package io.tidemark.checker;

/**
 * A violation of a consistency guarantee, found in a recorded history.
 *
 * @param kind the guarantee that was violated
 * @param detail the evidence, in human-readable form
 * @param key the affected key, or empty if the violation is not specific to a key
 * @param revision the affected revision, or 0 if the violation is not specific to a revision
 */
public record Violation(Kind kind, String detail, String key, long revision) {
  /** Creates a violation that is not specific to a key or revision. */
  public Violation(Kind kind, String detail) {
    this(kind, detail, "", 0);
  }

  /** The kinds of anomaly that the checkers detect. A bookmark is a watch progress notification. */
  public enum Kind {
    /** The event log skips or repeats a revision. */
    REVISION_GAP,
    /** An event's version, create revision or {@code prev_kv} differs from a replay of the log. */
    WRONG_FIELDS,
    /** An acknowledged write is missing from the event log. */
    LOST_WRITE,
    /** One write was applied twice. */
    APPLIED_TWICE,
    /** A write that was reported as failed appears in the event log. */
    REJECTED_TOOK_EFFECT,
    /** An event does not correspond to any operation in the history. */
    UNEXPLAINED_EVENT,
    /**
     * Real-time order is violated: a write's revision is not greater than a revision that was
     * observed before the write was invoked.
     */
    ORDER,
    /**
     * Stale read: a response is older than a revision that was observed before the operation was
     * invoked.
     */
    STALE,
    /** A member's response has a lower revision than an earlier response from the same member. */
    REVISION_REGRESSED,
    /** A response reflects a write that was invoked only after the operation had completed. */
    FUTURE,
    /** A read returned key-value pairs that differ from the event log at its revision. */
    WRONG_READ,
    /** A write returned a {@code prev_kv} that differs from the event log. */
    WRONG_PREVIOUS,
    /** A transaction took a branch that contradicts the state at its revision. */
    WRONG_BRANCH,
    /** The events at a transaction's revision are not exactly its writes. */
    NOT_ATOMIC,
    /** A read succeeded at a compacted revision, or failed at one that was not compacted. */
    WRONG_COMPACTION,
    /** A watch delivered the same event twice. */
    DUPLICATE_EVENT,
    /** A watch delivered an older event after a newer one. */
    EVENT_ORDER,
    /** A watch skipped an event. */
    MISSING_EVENT,
    /** A watch on an open stream never reached a revision that its member had applied. */
    SILENT_WATCH,
    /** A watch delivered an event that is outside its key range or not in the event log. */
    UNEXPECTED_EVENT,
    /** The events of one revision were split across two watch responses. */
    SPLIT_REVISION,
    /** A watch response's header revision is lower than the revision of its last event. */
    HEADER_BELOW_EVENT,
    /** An event arrived after a progress notification that covered its revision. */
    AFTER_BOOKMARK,
    /** A progress notification has a lower revision than an earlier one. */
    BOOKMARK_BACKWARDS,
    /** A watch was canceled as compacted although its next revision had not been compacted. */
    SPURIOUS_COMPACTION_CANCEL,
    /** A response arrived after the watch was canceled. */
    AFTER_CANCEL,
    /** A response arrived before the watch's created response, or the watch was never created. */
    BEFORE_CREATED,
    /** An event or a progress notification precedes the watch's start revision. */
    BEFORE_START,
    /** Two members disagree on the events of a revision or on the final state. */
    MEMBERS_DIFFER,
    /**
     * Mutual exclusion is violated: a lock had two holders, or a holder whose key was not in the
     * wait queue.
     */
    TWO_HOLDERS,
    /** A lease expired less than one TTL after its last acknowledged keep-alive was sent. */
    LEASE_EARLY,
    /** A lease expired too late although the cluster was healthy. */
    LEASE_LATE,
    /** Members disagree on a lease, or a lease and its keys disagree. */
    LEASES_DIFFER,
    /** A backup is corrupt, or its revision is not one that the member had during the backup. */
    WRONG_BACKUP,
    /** A member list does not reflect an acknowledged membership change. */
    WRONG_MEMBERS
  }
}
