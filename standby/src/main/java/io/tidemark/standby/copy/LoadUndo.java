package io.tidemark.standby.copy;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.statemachine.standby.Standby;

/**
 * Takes the keys of a halted standby back to their state before an unfinished load. That state is
 * still in the history, because only the last part of a load compacts.
 */
public final class LoadUndo {
  private LoadUndo() {}

  /**
   * Writes the earlier version of each key that the load has changed, as a new revision. Can be
   * repeated. Blocks.
   *
   * @return the sequence of the standby afterwards
   */
  public static long run(LocalCluster local) {
    try (ReadView view = local.store().view()) {
      if (!(Standby.read(view) instanceof Standby.Halted(var progress, var _, var load))
          || load == null) {
        throw new StandbyException("the standby has changed meanwhile");
      }
      long complete = load.completeRevision();
      long revision = load.revision() + 1;
      LoadWriter writer = new LoadWriter(local, progress.sequence(), () -> {});
      try (BackupCursor changes = view.backupCursor(complete + 1, 0, () -> {})) {
        for (StoredRecord change = changes.next(); change != null; change = changes.next()) {
          KeyValue earlier = view.get(change.kv().getKey(), complete);
          Event.Builder undo = Event.newBuilder();
          if (earlier == null) {
            undo.setType(Event.EventType.DELETE).getKvBuilder().setKey(change.kv().getKey());
          } else {
            undo.setKv(earlier);
          }
          // A revision for each, because a key may come up again.
          undo.getKvBuilder().setModRevision(revision++);
          writer.add(undo.build(), 0);
        }
      }
      return writer.flush();
    }
  }
}
