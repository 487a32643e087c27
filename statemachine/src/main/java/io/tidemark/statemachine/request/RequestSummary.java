package io.tidemark.statemachine.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.TextFormat;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.StringJoiner;

/**
 * Summarizes a request for log messages, in a format close to etcd's. Long keys and lists are
 * truncated, so the length is bounded. Values are replaced by their sizes, and requests that may
 * contain secrets are omitted entirely.
 */
public final class RequestSummary {
  private static final int MAX_KEY_BYTES = 64;

  /** The maximum number of items shown for each list of a transaction. */
  private static final int MAX_LIST_ITEMS = 3;

  private final StringJoiner text = new StringJoiner(" ");

  private RequestSummary() {}

  /** Returns the summary of a request, or an empty string for request types that are not logged. */
  public static String of(MessageLite request) {
    RequestSummary summary = new RequestSummary();
    summary.appendRequest(request);
    return summary.text.toString();
  }

  private void appendRequest(MessageLite request) {
    if (request instanceof RangeRequest range) {
      appendRange(range);
    } else if (request instanceof PutRequest put) {
      appendKey(put.getKey(), ByteString.EMPTY);
      text.add("value_size:" + put.getValue().size());
      appendNumber("lease", put.getLease());
    } else if (request instanceof DeleteRangeRequest delete) {
      appendKey(delete.getKey(), delete.getRangeEnd());
    } else if (request instanceof TxnRequest txn) {
      appendTxn(txn);
    } else if (request instanceof CompactionRequest compaction) {
      appendNumber("revision", compaction.getRevision());
      appendFlag("physical", compaction.getPhysical());
    } else if (request instanceof LeaseGrantRequest grant) {
      appendNumber("TTL", grant.getTTL());
      appendNumber("ID", grant.getID());
    } else if (request instanceof LeaseRevokeRequest revoke) {
      appendNumber("ID", revoke.getID());
    }
  }

  private void appendRange(RangeRequest range) {
    appendKey(range.getKey(), range.getRangeEnd());
    appendNumber("limit", range.getLimit());
    appendNumber("revision", range.getRevision());
    appendFlag("serializable", range.getSerializable());
    appendFlag("keys_only", range.getKeysOnly());
    appendFlag("count_only", range.getCountOnly());
  }

  private void appendTxn(TxnRequest txn) {
    appendList(
        "compare",
        txn.getCompareList().stream().limit(MAX_LIST_ITEMS).map(this::summarizeCompare).toList());
    appendOmittedCount(txn.getCompareCount());
    appendOperations("success", txn.getSuccessList());
    appendOperations("failure", txn.getFailureList());
  }

  private String summarizeCompare(Compare compare) {
    RequestSummary part = new RequestSummary();
    part.text.add(compare.getTarget().name());
    part.appendKey(compare.getKey(), compare.getRangeEnd());
    return part.text.toString();
  }

  private void appendOperations(String name, List<RequestOp> operations) {
    appendList(
        name,
        operations.stream().limit(MAX_LIST_ITEMS).map(RequestSummary::summarizeOperation).toList());
    appendOmittedCount(operations.size());
  }

  private static String summarizeOperation(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> "range " + of(operation.getRequestRange());
      case REQUEST_PUT -> "put " + of(operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> "delete " + of(operation.getRequestDeleteRange());
      // Omit the contents of nested transactions to keep the summary bounded.
      case REQUEST_TXN -> "txn";
      case REQUEST_NOT_SET -> "nothing";
    };
  }

  private void appendList(String name, List<String> parts) {
    if (!parts.isEmpty()) {
      text.add(name + ":<" + String.join("; ", parts) + ">");
    }
  }

  private void appendOmittedCount(int size) {
    if (size > MAX_LIST_ITEMS) {
      text.add("and " + (size - MAX_LIST_ITEMS) + " more");
    }
  }

  private void appendKey(ByteString key, ByteString rangeEnd) {
    text.add("key:" + quote(key));
    if (!rangeEnd.isEmpty()) {
      text.add("range_end:" + quote(rangeEnd));
    }
  }

  private static String quote(ByteString key) {
    if (key.size() <= MAX_KEY_BYTES) {
      return '"' + TextFormat.escapeBytes(key) + '"';
    }
    return '"' + TextFormat.escapeBytes(key.substring(0, MAX_KEY_BYTES)) + "\"..." + key.size();
  }

  private void appendNumber(String name, long value) {
    if (value != 0) {
      text.add(name + ":" + value);
    }
  }

  private void appendFlag(String name, boolean value) {
    if (value) {
      text.add(name + ":true");
    }
  }
}
