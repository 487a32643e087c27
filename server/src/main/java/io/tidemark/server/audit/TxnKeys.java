package io.tidemark.server.audit;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.common.io.JsonText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keys of a transaction for the audit log: its changes, then its other writes, then its
 * compares and reads. Changes that do not fit in one line continue in further lines, so that a
 * client cannot hide one behind the others. Not thread-safe.
 */
final class TxnKeys {
  /** A line takes no further key once its keys have this size. */
  private static final int MAX_PART_CHARS = 32 << 10;

  /** The lines of one transaction then fit in a client's share of the writer's queue. */
  private static final int MAX_PARTS = 64;

  private final Predicate<RequestOp> isChange;
  private final boolean unknown;
  private final List<List<String>> parts = new ArrayList<>();
  private int partChars;
  private int omittedKeys;
  private int omittedChanges;

  private enum Kind {
    CHANGE,
    OTHER_WRITE,
    READ
  }

  private TxnKeys(Predicate<RequestOp> isChange, boolean unknown) {
    this.isChange = isChange;
    this.unknown = unknown;
    parts.add(new ArrayList<>());
  }

  /**
   * Returns the fields about keys for each line of a transaction; there is at least one line.
   *
   * @param response null unless the transaction is known to have been applied
   * @param unknown whether it may have been applied; every write then counts as a change
   */
  static List<JsonText.Content> parts(
      TxnRequest txn, @Nullable ByteString response, boolean unknown) {
    // By identity, because equal operations can have different effects.
    Set<RequestOp> changed = Collections.newSetFromMap(new IdentityHashMap<>());
    if (response != null) {
      try {
        findChanges(txn, response.newCodedInput(), changed);
      } catch (IOException e) {
        throw new IllegalStateException("failed to parse a locally generated response", e);
      }
    }
    TxnKeys keys = new TxnKeys(op -> unknown || changed.contains(op), unknown);
    for (Kind kind : Kind.values()) {
      keys.addTxn(txn, "", kind);
    }
    List<JsonText.Content> fields = new ArrayList<>();
    for (int i = 0; i < keys.parts.size(); i++) {
      int part = i;
      fields.add(json -> keys.write(json, part));
    }
    return fields;
  }

  /** Follows a TxnResponse along the branches that ran. Skips its values, which may be large. */
  private static void findChanges(TxnRequest txn, CodedInputStream in, Set<RequestOp> changed)
      throws IOException {
    Iterator<RequestOp> branch = txn.getFailureList().iterator();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      if (field == TxnResponse.SUCCEEDED_FIELD_NUMBER) {
        branch = in.readBool() ? txn.getSuccessList().iterator() : branch;
      } else if (field == TxnResponse.RESPONSES_FIELD_NUMBER) {
        RequestOp op = branch.next();
        int outerLimit = in.pushLimit(in.readRawVarint32());
        // A ResponseOp has at most one field, so that field's message ends at the same limit.
        if (in.readTag() != 0) {
          in.readRawVarint32();
        }
        if (op.hasRequestTxn()) {
          findChanges(op.getRequestTxn(), in, changed);
        } else if (op.hasRequestPut() || (op.hasRequestDeleteRange() && hasDeleted(in))) {
          changed.add(op);
        }
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outerLimit);
      } else {
        in.skipField(tag);
      }
    }
  }

  private static boolean hasDeleted(CodedInputStream in) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == DeleteRangeResponse.DELETED_FIELD_NUMBER) {
        return in.readInt64() > 0;
      }
      in.skipField(tag);
    }
    return false;
  }

  private void addTxn(TxnRequest txn, String branch, Kind kind) {
    if (kind == Kind.READ) {
      for (Compare compare : txn.getCompareList()) {
        add("compare", branch, compare.getKey(), compare.getRangeEnd(), kind);
      }
    }
    String parent = branch.isEmpty() ? "" : branch + ".";
    addBranch(txn.getSuccessList(), parent + "success", kind);
    addBranch(txn.getFailureList(), parent + "failure", kind);
  }

  private void addBranch(List<RequestOp> operations, String branch, Kind kind) {
    for (RequestOp op : operations) {
      Kind ifWrite = isChange.test(op) ? Kind.CHANGE : Kind.OTHER_WRITE;
      if (op.hasRequestTxn()) {
        addTxn(op.getRequestTxn(), branch, kind);
      } else if (kind == ifWrite && op.hasRequestPut()) {
        add("put", branch, op.getRequestPut().getKey(), ByteString.EMPTY, kind);
      } else if (kind == ifWrite && op.hasRequestDeleteRange()) {
        DeleteRangeRequest delete = op.getRequestDeleteRange();
        add("delete", branch, delete.getKey(), delete.getRangeEnd(), kind);
      } else if (kind == Kind.READ && op.hasRequestRange()) {
        RangeRequest range = op.getRequestRange();
        add("range", branch, range.getKey(), range.getRangeEnd(), kind);
      }
    }
  }

  private void add(String op, String branch, ByteString key, ByteString rangeEnd, Kind kind) {
    if (partChars >= MAX_PART_CHARS) {
      if (kind != Kind.CHANGE || parts.size() == MAX_PARTS) {
        omittedKeys++;
        omittedChanges += kind == Kind.CHANGE ? 1 : 0;
        return;
      }
      parts.add(new ArrayList<>());
      partChars = 0;
    }
    String element =
        JsonText.object(json -> {
          json.name("op").value(op);
          AuditLine.writeText(json, "branch", branch);
          AuditLine.writeRange(json, key, rangeEnd);
          if (kind == Kind.CHANGE && !unknown) {
            json.name("changed").value(true);
          }
        });
    parts.get(parts.size() - 1).add(element);
    partChars += element.length() + 1;
  }

  private void write(JsonWriter json, int part) throws IOException {
    if (!parts.get(part).isEmpty()) {
      json.name("keys").jsonValue("[" + String.join(",", parts.get(part)) + "]");
    }
    if (parts.size() > 1) {
      json.name("part").value(part + 1).name("parts").value(parts.size());
    }
    if (omittedKeys > 0) {
      json.name("omitted_keys").value(omittedKeys);
    }
    if (omittedChanges > 0) {
      json.name("omitted_changes").value(omittedChanges);
    }
  }
}
