package io.tidemark.server.standby;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.statemachine.standby.Standby;

/**
 * Takes the keys of a halted standby back to their state before an unfinished load. That state is
 * still in the history, because only the last part of a load compacts.
 */
final class LoadUndo {
  private LoadUndo() {}

  /**
   * Writes the earlier version of each key that the load has changed, as a new revision. Can be
   * repeated. Blocks.
   *
   * @return the sequence of the standby afterwards
   */
  static long run(LocalCluster local) {
    try (ReadView view = local.store().view()) {
      Standby standby = Standby.load(view);
      long complete = standby.row().getCompleteRevision();
      long revision = standby.row().getNextRevision() + 1;
      LoadWriter writer = new LoadWriter(local, standby.row().getSequence(), () -> {});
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
