package io.tidemark.statemachine.stamp;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;

/**
 * Writes the {@link RevisionStamp}s of one entry: one for each run of revisions with the same
 * origin, and none if the entry has no time. Confined to the apply thread.
 */
public final class StampRecorder {
  private final WriteTxn txn;
  private final long timeMillis;
  private long first;
  private long last;
  private String user = "";
  private boolean leaseExpiry;

  /**
   * Creates a recorder, before the entry's first command is applied.
   *
   * @param timeMillis the time of the entry, or 0 if it has none
   */
  public StampRecorder(WriteTxn txn, long timeMillis) {
    this.txn = txn;
    this.timeMillis = timeMillis;
    this.last = txn.revision();
    this.first = last + 1;
  }

  /** Records the revision that the command has just created, if any. */
  public void commandApplied(Command command) {
    if (txn.revision() == last) {
      return;
    }
    StandbyCommand standby = command.toMessage().getStandby();
    if (standby.hasLoad() || standby.hasPromote()) {
      // These revisions were not created at the time of this entry.
      flush();
      last = txn.revision();
      first = last + 1;
      return;
    }
    String commandUser = command.toMessage().getUser().getName();
    boolean isExpiry = command.toMessage().hasExpireLease();
    if (!commandUser.equals(user) || isExpiry != leaseExpiry) {
      flush();
      user = commandUser;
      leaseExpiry = isExpiry;
    }
    last = txn.revision();
  }

  /** Writes the current run. Must be called after the last command. */
  public void flush() {
    if (timeMillis != 0 && first <= last) {
      RevisionStamp stamp = new RevisionStamp(first, last, timeMillis, user, leaseExpiry);
      txn.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
    }
    first = last + 1;
  }
}
