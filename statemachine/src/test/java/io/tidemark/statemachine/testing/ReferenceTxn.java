package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Executes one command of the reference model on a copy of the latest state, which is then
 * committed or discarded.
 */
final class ReferenceTxn {
  private final ReferenceStateMachine store;
  private final NavigableMap<ByteString, KeyValue> before;
  private final NavigableMap<ByteString, KeyValue> kvs;
  private final List<Change> changes = new ArrayList<>();

  ReferenceTxn(ReferenceStateMachine store) {
    this.store = store;
    this.before = store.state(store.revision());
    this.kvs = new TreeMap<>(before);
  }

  NavigableMap<ByteString, KeyValue> kvs() {
    return kvs;
  }

  List<Change> changes() {
    return changes;
  }

  static @Nullable EtcdError validateRequest(PutRequest request) {
    if (request.getKey().isEmpty()) {
      return EtcdError.EMPTY_KEY;
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      return EtcdError.VALUE_PROVIDED;
    }
    boolean lease = request.getIgnoreLease() && request.getLease() != 0;
    return lease ? EtcdError.LEASE_PROVIDED : null;
  }

  boolean requiresMissingKey(PutRequest request) {
    return (request.getIgnoreValue() || request.getIgnoreLease())
        && !kvs.containsKey(request.getKey());
  }

  private ResponseHeader header() {
    return ReferenceStateMachine.header(store.revision() + (changes.isEmpty() ? 0 : 1));
  }

  PutResponse put(PutRequest request) {
    KeyValue old = kvs.get(request.getKey());
    long revision = store.revision() + 1;
    KeyValue.Builder kv =
        KeyValue.newBuilder()
            .setKey(request.getKey())
            .setValue(request.getValue())
            .setLease(request.getLease())
            .setModRevision(revision)
            .setCreateRevision(old == null ? revision : old.getCreateRevision())
            .setVersion(old == null ? 1 : old.getVersion() + 1);
    if (request.getIgnoreValue() && old != null) {
      kv.setValue(old.getValue());
    }
    if (request.getIgnoreLease() && old != null) {
      kv.setLease(old.getLease());
    }
    kvs.put(request.getKey(), kv.build());
    changes.add(new Change(false, kv.build(), old == null ? null : before.get(request.getKey())));
    PutResponse.Builder response = PutResponse.newBuilder().setHeader(header());
    if (request.getPrevKv() && old != null) {
      response.setPrevKv(old);
    }
    return response.build();
  }

  DeleteRangeResponse delete(DeleteRangeRequest request) {
    List<KeyValue> deleted = ReferenceRange.select(kvs, request.getKey(), request.getRangeEnd());
    for (KeyValue kv : deleted) {
      kvs.remove(kv.getKey());
      KeyValue tombstone =
          KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(store.revision() + 1).build();
      changes.add(new Change(true, tombstone, before.get(kv.getKey())));
    }
    DeleteRangeResponse.Builder response =
        DeleteRangeResponse.newBuilder().setHeader(header()).setDeleted(deleted.size());
    return request.getPrevKv() ? response.addAllPrevKvs(deleted).build() : response.build();
  }

  private RangeResponse range(RangeRequest request) {
    long headerRevision = header().getRevision();
    NavigableMap<ByteString, KeyValue> at =
        request.getRevision() <= 0 ? kvs : store.state(request.getRevision());
    return ReferenceRange.execute(request, at, headerRevision);
  }

  TxnResponse run(TxnRequest request, boolean outermost) {
    boolean succeeded = evaluate(request);
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
    for (RequestOp op : branch(request)) {
      ResponseOp.Builder responseOp = ResponseOp.newBuilder();
      if (op.hasRequestRange()) {
        responseOp.setResponseRange(range(op.getRequestRange()));
      } else if (op.hasRequestPut()) {
        responseOp.setResponsePut(put(op.getRequestPut()));
      } else if (op.hasRequestDeleteRange()) {
        responseOp.setResponseDeleteRange(delete(op.getRequestDeleteRange()));
      } else {
        responseOp.setResponseTxn(run(op.getRequestTxn(), false));
      }
      response.addResponses(responseOp);
    }
    return response.setHeader(outermost ? header() : ResponseHeader.getDefaultInstance()).build();
  }

  private List<RequestOp> branch(TxnRequest request) {
    return evaluate(request) ? request.getSuccessList() : request.getFailureList();
  }

  /** Evaluates the compares against the state before the outermost transaction. */
  private boolean evaluate(TxnRequest request) {
    for (Compare compare : request.getCompareList()) {
      List<KeyValue> found = ReferenceRange.select(before, compare.getKey(), compare.getRangeEnd());
      if (found.isEmpty()) {
        if (compare.getTarget() == Compare.CompareTarget.VALUE) {
          return false;
        }
        found = List.of(KeyValue.getDefaultInstance());
      }
      for (KeyValue kv : found) {
        if (!evaluate(compare, kv)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean evaluate(Compare compare, KeyValue kv) {
    int order = 0;
    switch (compare.getTarget()) {
      case VERSION -> order = Long.compare(kv.getVersion(), compare.getVersion());
      case CREATE -> order = Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
      case MOD -> order = Long.compare(kv.getModRevision(), compare.getModRevision());
      case LEASE -> order = Long.compare(kv.getLease(), compare.getLease());
      case VALUE ->
          order =
              ByteString.unsignedLexicographicalComparator()
                  .compare(kv.getValue(), compare.getValue());
      case UNRECOGNIZED -> throw new AssertionError("not generated");
    }
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNRECOGNIZED -> throw new AssertionError("not generated");
    };
  }

  @Nullable EtcdError validate(TxnRequest request) {
    EtcdError validationError = validateRequest(request);
    if (validationError != null) {
      return validationError;
    }
    if (ReferenceDuplicateKeyDetector.hasDuplicates(request.getSuccessList())
        || ReferenceDuplicateKeyDetector.hasDuplicates(request.getFailureList())) {
      return EtcdError.DUPLICATE_KEY;
    }
    return validateChosenBranch(request, new TreeMap<>(before));
  }

  private static @Nullable EtcdError validateRequest(TxnRequest request) {
    for (Compare compare : request.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        return EtcdError.EMPTY_KEY;
      }
    }
    List<RequestOp> both = new ArrayList<>(request.getSuccessList());
    both.addAll(request.getFailureList());
    for (RequestOp op : both) {
      EtcdError error = null;
      if (op.hasRequestRange()) {
        error = op.getRequestRange().getKey().isEmpty() ? EtcdError.EMPTY_KEY : null;
      } else if (op.hasRequestPut()) {
        error = validateRequest(op.getRequestPut());
      } else if (op.hasRequestDeleteRange()) {
        error = op.getRequestDeleteRange().getKey().isEmpty() ? EtcdError.EMPTY_KEY : null;
      } else if (op.hasRequestTxn()) {
        error = validateRequest(op.getRequestTxn());
      } else {
        error = EtcdError.KEY_NOT_FOUND;
      }
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  /**
   * Validates the selected branch. {@code remaining} holds the keys from before the transaction
   * that earlier steps have not deleted.
   */
  private @Nullable EtcdError validateChosenBranch(
      TxnRequest request, NavigableMap<ByteString, KeyValue> remaining) {
    for (RequestOp op : branch(request)) {
      if (op.hasRequestRange()) {
        long revision = op.getRequestRange().getRevision();
        if (revision > store.revision()) {
          return EtcdError.FUTURE_REV;
        }
        if (revision != 0 && revision < store.compactRevision()) {
          return EtcdError.COMPACTED;
        }
      } else if (op.hasRequestPut()) {
        PutRequest put = op.getRequestPut();
        if (!store.canAttach(put.getLease())) {
          return EtcdError.LEASE_NOT_FOUND;
        }
        if ((put.getIgnoreValue() || put.getIgnoreLease())
            && !remaining.containsKey(put.getKey())) {
          return EtcdError.KEY_NOT_FOUND;
        }
      } else if (op.hasRequestDeleteRange()) {
        DeleteRangeRequest delete = op.getRequestDeleteRange();
        remaining
            .keySet()
            .removeIf(key -> ReferenceRange.contains(delete.getKey(), delete.getRangeEnd(), key));
      } else {
        EtcdError error = validateChosenBranch(op.getRequestTxn(), remaining);
        if (error != null) {
          return error;
        }
      }
    }
    return null;
  }
}
