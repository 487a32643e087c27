package io.tidemark.raftcore.propose;

/**
 * Whether entries take much longer than they could, by comparing them with the quickest of late, as
 * TCP Vegas does with packets.
 *
 * <p>To the members an entry is the same work with one command as with fifty. When processors are
 * what it waits for, another one beside it makes both late, and one after it that takes more
 * commands along does not. Entries that need long since the members are far apart or their disks
 * slow always do, and aren't congested.
 *
 * <p>Guarded by the proposer's lock.
 */
final class CongestionDetector {
  private static final int MUCH = 2;

  /** An entry that takes so many times the usual waits for something else, a leader perhaps. */
  private static final int TOO_MUCH = 8;

  /** A change counts in full after about so many entries. */
  private static final int USUAL_ENTRIES = 8;

  /** What was the quickest grows by a part of it with each entry: doubled after 11,000. */
  private static final int FORGETS_SLOWLY = 16_384;

  /** The pause as a part of what an entry takes. */
  private static final int PAUSE_PART = 4;

  /** Entries that waited for a leader took seconds; those after them needn't. */
  private static final double PAUSE_MAX_NANOS = 5e6;

  private double quickest;
  private double usual;

  /** An entry was applied so long after it was sent. */
  void applied(long nanos) {
    if (quickest == 0) {
      usual = nanos;
      quickest = nanos;
    }
    usual += (nanos - usual) / USUAL_ENTRIES;
    quickest = Math.min(nanos, quickest + quickest / FORGETS_SLOWLY);
  }

  /** How long the next entry should wait after the last one, for commands to take along. */
  long pauseNanos() {
    return isFelt() ? (long) Math.min(usual / PAUSE_PART, PAUSE_MAX_NANOS) : 0;
  }

  private boolean isFelt() {
    return usual > MUCH * quickest;
  }

  /**
   * Whether another entry should wait for the one on its way.
   *
   * @param nanos how long that one has been
   */
  boolean holdsBack(long nanos) {
    return isFelt() && nanos < TOO_MUCH * usual;
  }
}
