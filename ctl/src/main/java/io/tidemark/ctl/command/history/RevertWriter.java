package io.tidemark.ctl.command.history;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.KVGrpc.KVBlockingStub;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClusterConnection;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Writes {@link KeyRevert}s in transactions of bounded size, and prints the keys that it cannot
 * revert. Each key has its own guard, so a concurrent change of one key does not hold up the
 * others. A change may be written again: it then counts as reverted. Blocks.
 */
final class RevertWriter {
  /** The default of {@code --max-txn-ops} is 128, and a nested transaction adds up to two. */
  private static final int MAX_KEYS = 126;

  /** Below the default of {@code --max-request-bytes}. */
  private static final long MAX_BYTES = 1 << 20;

  /** A larger response, which has values of other clients, is rejected unread. */
  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final ClusterConnection connection;
  private final long readRevision;
  private final boolean force;
  private final PrintStream out;
  private final List<KeyRevert> batch = new ArrayList<>();
  private final OwnerBarrier owners = new OwnerBarrier();
  private long batchBytes;
  private long reverted;
  private long failed;
  private long skipped;
  private boolean anyTooLarge;
  private boolean compacted;
  private boolean anyUnchecked;

  /**
   * Creates a writer.
   *
   * @param readRevision see {@link KeyRevert#toGuardedTxn}
   * @param force whether to create keys after a compaction has passed {@code readRevision}, and may
   *     have removed their deletion by another client
   */
  RevertWriter(ClusterConnection connection, long readRevision, boolean force, PrintStream out) {
    this.connection = connection;
    this.readRevision = readRevision;
    this.force = force;
    this.out = out;
  }

  /** Returns the number of keys that are known to be written. */
  long reverted() {
    return reverted;
  }

  /** Returns the number of keys that were reported as not reverted. */
  long failed() {
    return failed;
  }

  /** Returns the number of keys whose lease ended after the preview. */
  long skipped() {
    return skipped;
  }

  /** Returns whether a key failed because of the server's limit on the size of a request. */
  boolean anyTooLarge() {
    return anyTooLarge;
  }

  /** Returns whether a key was to be created after a compaction had passed the read revision. */
  boolean compacted() {
    return compacted;
  }

  /** Returns whether a key was not created only because of that compaction. */
  boolean anyUnchecked() {
    return anyUnchecked;
  }

  /** Returns whether a later run could write a key that has failed. */
  boolean anyLeft() {
    return anyTooLarge || anyUnchecked;
  }

  /** Queues a change, and returns whether it first wrote all earlier ones. */
  boolean add(KeyRevert change) {
    KeyValue replaced = change.current();
    long bytes =
        toNestedTxn(change).getSerializedSize()
            + (replaced == null ? 0L : replaced.getSerializedSize());
    boolean waits = owners.isNeededBefore(change);
    boolean isFull = waits || batch.size() == MAX_KEYS || batchBytes + bytes > MAX_BYTES;
    if (isFull) {
      flush();
    }
    if (waits) {
      Uninterruptibles.sleepUninterruptibly(OwnerBarrier.WAIT);
    }
    batch.add(change);
    batchBytes += bytes;
    return isFull && !anyLeft();
  }

  void flush() {
    if (!batch.isEmpty()) {
      write(batch);
    }
    batch.clear();
    batchBytes = 0;
  }

  private void write(List<KeyRevert> changes) {
    TxnRequest request =
        TxnRequest.newBuilder()
            .addAllSuccess(changes.stream().map(this::toNestedTxn).toList())
            .build();
    TxnResponse response;
    try {
      response =
          call(kv ->
              (changes.size() == 1 ? kv : kv.withMaxInboundMessageSize(MAX_RESPONSE_BYTES))
                  .txn(request));
    } catch (StatusRuntimeException e) {
      handleFailure(changes, e, true);
      return;
    }
    for (int i = 0; i < changes.size(); i++) {
      TxnResponse guarded = response.getResponses(i).getResponseTxn();
      if (guarded.getSucceeded()) {
        reverted++;
      } else {
        checkUnwritten(changes.get(i), guarded.getResponses(0).getResponseRange().getKvsList());
      }
    }
  }

  /**
   * A compaction removes the deletion that the guard of a new key looks for. The transaction thus
   * also reads at the read revision, which fails it as a whole once that has been compacted.
   */
  private TxnRequest toTxn(KeyRevert change) {
    TxnRequest txn = (isWithheld(change) ? change.asDone() : change).toGuardedTxn(readRevision);
    if (!change.creates() || readRevision == 0 || compacted) {
      return txn;
    }
    RangeRequest.Builder read =
        RangeRequest.newBuilder().setKey(change.key()).setRevision(readRevision).setCountOnly(true);
    return txn.toBuilder().addSuccess(0, RequestOp.newBuilder().setRequestRange(read)).build();
  }

  private boolean isWithheld(KeyRevert change) {
    return change.creates() && compacted && !force;
  }

  /**
   * If the guard fails, the transaction reads the key, which an earlier attempt may have reverted.
   */
  private RequestOp toNestedTxn(KeyRevert change) {
    TxnRequest.Builder txn = toTxn(change).toBuilder();
    txn.addFailureBuilder().getRequestRangeBuilder().setKey(change.key());
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  /** Counts a key whose guard has failed as reverted if it already has its target. */
  private void checkUnwritten(KeyRevert change, List<KeyValue> found) {
    if (KeyRevert.isSame(found.isEmpty() ? null : found.get(0), change.target())) {
      reverted++;
    } else if (found.isEmpty() && isWithheld(change)) {
      anyUnchecked = true;
      fail(change, "its history has been compacted");
    } else {
      fail(change, "changed by another client");
    }
  }

  /**
   * Splits a transaction that exceeds a limit of the server, or refers to a lease that has just
   * ended. Repeats one that has met a compaction.
   */
  private void handleFailure(
      List<KeyRevert> changes, StatusRuntimeException failure, boolean isNested) {
    String message = failure.getStatus().getDescription();
    boolean leaseEnded = EtcdError.LEASE_NOT_FOUND.message().equals(message);
    // gRPC rejects a request that is far too large. etcd's own errors with this code are not about
    // size.
    boolean tooLarge =
        String.valueOf(message).startsWith(EtcdError.REQUEST_TOO_LARGE.message())
            || (failure.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
                && !String.valueOf(message).startsWith("etcdserver: "));
    boolean tooManyOps = EtcdError.TOO_MANY_OPS.message().equals(message);
    if (!compacted && EtcdError.COMPACTED.message().equals(message)) {
      compacted = true;
      write(changes);
    } else if (changes.size() > 1 && (leaseEnded || tooLarge || tooManyOps)) {
      write(changes.subList(0, changes.size() / 2));
      write(changes.subList(changes.size() / 2, changes.size()));
    } else if (leaseEnded) {
      skipped++;
      KeyRevert change = changes.get(0);
      out.print("skip " + GoFormat.quote(change.key()) + ": " + change.describeEndedLease() + "\n");
    } else if ((tooLarge || tooManyOps) && isNested) {
      writeAlone(changes.get(0));
    } else if (tooLarge) {
      anyTooLarge = true;
      fail(changes.get(0), RpcErrorFormatter.message(failure));
    } else {
      throw failure;
    }
  }

  /** Writes a key in the smallest form, whose guard does not count toward the size limit. */
  private void writeAlone(KeyRevert change) {
    try {
      if (call(kv -> kv.txn(toTxn(change))).getSucceeded()) {
        reverted++;
        return;
      }
    } catch (StatusRuntimeException e) {
      handleFailure(List.of(change), e, false);
      return;
    }
    RangeRequest read = RangeRequest.newBuilder().setKey(change.key()).build();
    checkUnwritten(change, call(kv -> kv.range(read)).getKvsList());
  }

  private <T> T call(Function<KVBlockingStub, T> rpc) {
    return connection.callWithTokenRefresh(() -> rpc.apply(connection.kv()));
  }

  private void fail(KeyRevert change, String cause) {
    failed++;
    out.print("not reverted " + GoFormat.quote(change.key()) + ": " + cause + "\n");
  }
}
