package io.tidemark.statemachine.standby;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.quota.QuotaRejection;
import io.tidemark.statemachine.quota.QuotaTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes what a standby has received from its source into one entry's transaction. A method that
 * rejects its argument has written nothing. Confined to the apply thread.
 */
record CopyWriter(WriteTxn txn, LeaseTxn leases, QuotaTxn quotas) {
  /** Writes whole revisions, and returns whether they follow the current one. */
  boolean follow(StandbyCommand.Follow follow) {
    if (!ascend(follow.getEventsList(), txn.revision() + 1, false)) {
      return false;
    }
    follow.getLeasesList().forEach(this::copyLease);
    for (Event event : follow.getEventsList()) {
      if (event.getKv().getModRevision() > txn.revision() + 1) {
        txn.finishCommand();
      }
      txn.copy(isDeletion(event), event.getKv());
    }
    return true;
  }

  /** Returns whether events have keys, and revisions that ascend from {@code first}. */
  private static boolean ascend(List<Event> events, long first, boolean withGaps) {
    long lowest = first;
    long highest = first;
    for (Event event : events) {
      long revision = event.getKv().getModRevision();
      if (event.getKv().getKey().isEmpty()
          || revision < lowest
          || (revision > highest && !withGaps)) {
        return false;
      }
      lowest = revision;
      highest = revision + 1;
    }
    return true;
  }

  /** Writes a part of a snapshot. Returns the position after it, or null if it does not fit. */
  Standby.@Nullable LoadPosition load(StandbyCommand.Load part, Standby.LoadPosition start) {
    if (!ascend(part.getEventsList(), start.revision(), true)) {
      return null;
    }
    // The deletions of stale keys take sub-revisions too, so those of the source are not kept.
    long revision = start.revision();
    int sub = start.sub();
    List<StoredRecord> records = new ArrayList<>();
    for (KeyValue stale : part.getStaleList()) {
      KeyValue current = txn.get(stale.getKey(), false);
      if (current != null && current.getModRevision() == stale.getModRevision()) {
        records.add(new StoredRecord(revision, sub++, true, stale));
      }
    }
    for (Event event : part.getEventsList()) {
      if (event.getKv().getModRevision() > revision) {
        revision = event.getKv().getModRevision();
        sub = 0;
      }
      records.add(new StoredRecord(revision, sub++, isDeletion(event), event.getKv()));
    }
    txn.load(records);
    int sourceSub = part.getEventsCount() == 0 ? start.sourceSub() : part.getNextSourceSub();
    return new Standby.LoadPosition(start.completeRevision(), revision, sub, sourceSub);
  }

  /** Moves to the revisions of a snapshot, and returns whether they can follow the store's. */
  boolean finishLoad(StandbyCommand.Load last) {
    if (last.getRevision() < Math.max(txn.revision(), last.getCompactRevision())) {
      return false;
    }
    txn.skipTo(last.getRevision());
    if (last.getCompactRevision() > txn.compactRevision()) {
      txn.compact(last.getCompactRevision());
    }
    return true;
  }

  boolean compact(long revision) {
    if (revision <= txn.compactRevision() || revision > txn.revision()) {
      return false;
    }
    txn.compact(revision);
    return true;
  }

  void copyLeases(StandbyCommand.Leases changes) {
    changes.getGrantedList().forEach(this::copyLease);
    changes.getRevokedList().forEach(leases::forget);
  }

  private void copyLease(LeaseGrantRequest lease) {
    if (lease.getID() != 0) {
      leases.copy(lease.getID(), Math.max(1, lease.getTTL()));
    }
  }

  /**
   * Repeats the changes of the source's quotas. A quota that an operator has set on the standby
   * stays, until the source changes that prefix or one that overlaps it.
   */
  void copyQuotas(StandbyCommand.Quotas source) {
    Map<ByteString, SetQuotaCommand> previous = new TreeMap<>(KeyComparator::compare);
    StandbySchema.swapQuotas(txn, source)
        .getQuotasList()
        .forEach(quota -> previous.put(quota.getPrefix(), quota));
    List<SetQuotaCommand> changed = new ArrayList<>();
    for (SetQuotaCommand quota : source.getQuotasList()) {
      if (!quota.equals(previous.remove(quota.getPrefix()))) {
        changed.add(quota);
      }
    }
    previous.keySet().forEach(quotas::delete);
    for (SetQuotaCommand quota : changed) {
      for (Optional<QuotaRejection> nested = quotas.checkNesting(quota.getPrefix());
          nested.isPresent();
          nested = quotas.checkNesting(quota.getPrefix())) {
        var unused = quotas.delete(nested.get().quota().prefix());
      }
      var unused = quotas.set(quota);
    }
  }

  private static boolean isDeletion(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }
}
