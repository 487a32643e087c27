package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.lease.LeaseTable;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Collects the single keys that an entry's commands may read, so that one RocksDB multi-get can
 * prefetch them. Includes both branches of a transaction, because its compares have not been
 * evaluated yet.
 */
public final class PrefetchKeyCollector {
  /** An entry may name many more keys than its limits let it use. */
  private static final int MAX_KEYS = 8_192;

  private final NavigableSet<ByteString> keys = new TreeSet<>(KeyComparator::compare);

  private final LeaseTable leases;

  private PrefetchKeyCollector(LeaseTable leases) {
    this.leases = leases;
  }

  /**
   * Returns the single keys that the commands refer to, and the cached keys of the leases that they
   * revoke or expire.
   */
  public static Collection<ByteString> collect(List<Command> commands, LeaseTable leases) {
    PrefetchKeyCollector collector = new PrefetchKeyCollector(leases);
    for (Command command : commands) {
      if (collector.keys.size() < MAX_KEYS) {
        collector.add(command);
      }
    }
    return collector.keys;
  }

  /** A command that is not listed here still works: it reads its keys one by one. */
  private void add(Command command) {
    InternalRaftRequest m = command.toMessage();
    switch (command.kind()) {
      case PUT -> addIfSingleKey(m.getPut().getKey(), ByteString.EMPTY);
      case TXN -> add(m.getTxn());
      case DELETE_RANGE ->
          addIfSingleKey(m.getDeleteRange().getKey(), m.getDeleteRange().getRangeEnd());
      case LEASE_REVOKE -> keys.addAll(leases.cachedKeys(m.getLeaseRevoke().getID()));
      case EXPIRE_LEASE -> keys.addAll(leases.cachedKeys(m.getExpireLease().getId()));
      default -> {}
    }
  }

  private void add(TxnRequest request) {
    for (Compare compare : request.getCompareList()) {
      addIfSingleKey(compare.getKey(), compare.getRangeEnd());
    }
    request.getSuccessList().forEach(this::add);
    request.getFailureList().forEach(this::add);
  }

  private void add(RequestOp operation) {
    switch (operation.getRequestCase()) {
      case REQUEST_RANGE ->
          addIfSingleKey(
              operation.getRequestRange().getKey(), operation.getRequestRange().getRangeEnd());
      case REQUEST_PUT -> addIfSingleKey(operation.getRequestPut().getKey(), ByteString.EMPTY);
      case REQUEST_DELETE_RANGE ->
          addIfSingleKey(
              operation.getRequestDeleteRange().getKey(),
              operation.getRequestDeleteRange().getRangeEnd());
      case REQUEST_TXN -> add(operation.getRequestTxn());
      case REQUEST_NOT_SET -> {}
    }
  }

  private void addIfSingleKey(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty() && !key.isEmpty()) {
      keys.add(key);
    }
  }
}
