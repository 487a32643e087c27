package io.tidemark.statemachine.stamp;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;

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
  private boolean hasCopied;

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
  public void commandApplied(Command command, CommandResult result) {
    StandbyCommand standby = command.toMessage().getStandby();
    if (txn.revision() != last
        && (standby.hasLoad() || standby.hasPromote() || standby.getFollow().hasStamps())) {
      // These revisions were not created at the time of this entry.
      flush();
      last = txn.revision();
      first = last + 1;
    }
    if (standby.getFollow().hasStamps() && result instanceof CommandResult.Success) {
      standby.getFollow().getStamps().getRunsList().forEach(this::copy);
    }
    if (txn.revision() == last) {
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

  /** A restore can stop in the middle of a command, so a run may end after the store. */
  private void copy(StandbyCommand.Stamps.Run run) {
    long end = Math.min(run.getLast(), txn.revision());
    long start = Math.max(Math.max(1, txn.compactRevision()), run.getFirst());
    if (start <= end && end - start < Integer.MAX_VALUE && run.getTimeMillis() > 0) {
      put(new RevisionStamp(start, end, run.getTimeMillis(), run.getUser(), run.getLeaseExpiry()));
      hasCopied = true;
    }
  }

  /** Returns whether the entry has written times of another cluster's clock. */
  public boolean hasCopied() {
    return hasCopied;
  }

  private void put(RevisionStamp stamp) {
    txn.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
  }

  /** Writes the current run. Must be called after the last command. */
  public void flush() {
    if (timeMillis != 0 && first <= last) {
      put(new RevisionStamp(first, last, timeMillis, user, leaseExpiry));
    }
    first = last + 1;
  }
}
