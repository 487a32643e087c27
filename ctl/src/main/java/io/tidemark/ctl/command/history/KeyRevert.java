package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.CompareTargetExtension;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.values.Dependent;
import io.tidemark.values.Meter;
import io.tidemark.values.Values;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The change that returns one key to an earlier state.
 *
 * @param current the key-value to replace, or null if the key does not exist
 * @param target the key-value to restore, or null to delete the key
 * @param expectedRevision the mod revision that the key must have for the change to be made
 */
record KeyRevert(
    ByteString key, @Nullable KeyValue current, @Nullable KeyValue target, long expectedRevision) {
  KeyRevert(ByteString key, @Nullable KeyValue current, @Nullable KeyValue target) {
    this(key, current, target, current == null ? 0 : current.getModRevision());
  }

  /**
   * Returns a change that is only checked. A key that it created may have been deleted since, and
   * then looks as it did before.
   */
  KeyRevert asDone() {
    return new KeyRevert(key, current, target, -1);
  }

  /**
   * Visits the keys whose value or lease differs between two states, which come in ascending order
   * and end with null.
   */
  static void forEach(
      Supplier<@Nullable KeyValue> currentKeys,
      Supplier<@Nullable KeyValue> targetKeys,
      Consumer<KeyRevert> visitor) {
    KeyValue current = currentKeys.get();
    KeyValue target = targetKeys.get();
    while (current != null || target != null) {
      if (current != null
          && (target == null || KeyComparator.compare(current.getKey(), target.getKey()) < 0)) {
        visitor.accept(new KeyRevert(current.getKey(), current, null));
        current = currentKeys.get();
      } else if (target != null && (current == null || !current.getKey().equals(target.getKey()))) {
        visitor.accept(new KeyRevert(target.getKey(), null, target));
        target = targetKeys.get();
      } else if (current != null && target != null) {
        if (!isSame(current, target)) {
          visitor.accept(new KeyRevert(current.getKey(), current, target));
        }
        current = currentKeys.get();
        target = targetKeys.get();
      }
    }
  }

  /**
   * Returns whether two states of a key, each null if it does not exist, differ only in revisions.
   */
  static boolean isSame(@Nullable KeyValue a, @Nullable KeyValue b) {
    return a == null || b == null
        ? a == null && b == null
        : a.getValue().equals(b.getValue()) && a.getLease() == b.getLease();
  }

  /** The inverse of {@link #toEvent}. */
  static KeyRevert of(Event event) {
    return new KeyRevert(
        (event.hasKv() ? event.getKv() : event.getPrevKv()).getKey(),
        event.hasPrevKv() ? event.getPrevKv() : null,
        event.hasKv() ? event.getKv() : null);
  }

  Event toEvent() {
    Event.Builder event = Event.newBuilder();
    if (current != null) {
      event.setPrevKv(current);
    }
    return (target == null ? event : event.setKv(target)).build();
  }

  /** Returns whether this creates the key, and is not {@linkplain #asDone only checked}. */
  boolean creates() {
    return expectedRevision == 0;
  }

  /** Returns the lease to attach the key to, or 0 for none. */
  long lease() {
    return target == null ? 0 : target.getLease();
  }

  /**
   * Returns a transaction that makes the change unless the key has changed since {@link #current}.
   *
   * @param readRevision the revision at which {@link #current} was read; 0 for etcd, where a key
   *     that has been created and deleted since cannot be told from one that has not
   */
  TxnRequest toGuardedTxn(long readRevision) {
    Compare.Builder guard =
        Compare.newBuilder()
            .setKey(key)
            .setResult(Compare.CompareResult.EQUAL)
            .setModRevision(expectedRevision);
    if (readRevision == 0) {
      guard.setTarget(Compare.CompareTarget.MOD);
    } else {
      guard.setTargetValue(CompareTargetExtension.LAST_CHANGE_VALUE);
      if (creates()) {
        guard.setResult(Compare.CompareResult.LESS).setModRevision(readRevision + 1);
      }
    }
    return TxnRequest.newBuilder().addCompare(guard).addSuccess(toOp()).build();
  }

  /** Returns the put or the deletion that makes the change. */
  private RequestOp toOp() {
    RequestOp.Builder op = RequestOp.newBuilder();
    if (target == null) {
      op.getRequestDeleteRangeBuilder().setKey(key);
    } else {
      op.getRequestPutBuilder().setKey(key).setValue(target.getValue()).setLease(target.getLease());
    }
    return op.build();
  }

  /** Returns the Kubernetes object that this creates, or null unless it is one with owners. */
  @Nullable Dependent createdDependent() {
    return current == null && target != null
        ? new Values(Meter.NONE, false).asDependent(target.getValue())
        : null;
  }

  String action() {
    return target == null ? "delete" : current == null ? "create" : "update";
  }

  /** Returns why the key is skipped if its lease has expired or was revoked. */
  String describeEndedLease() {
    return "lease %016x no longer exists".formatted(lease());
  }
}
