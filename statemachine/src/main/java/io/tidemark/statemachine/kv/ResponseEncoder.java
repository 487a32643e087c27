package io.tidemark.statemachine.kv;

import static io.tidemark.common.memory.MessageEncoder.field;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.ChunkedBytes;
import io.tidemark.mvcc.model.RangeResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Assembles serialized KV responses from stored bytes, without allocating a protobuf message per
 * key-value pair.
 *
 * <p>The output is identical to that of the generated classes, with fields in field number order.
 * Headers contain only the revision.
 */
public final class ResponseEncoder {
  /** The protobuf wire type of messages and strings. */
  private static final int LENGTH_DELIMITED = 2;

  static final ByteString EMPTY_HEADER = field(TxnResponse.HEADER_FIELD_NUMBER, ByteString.EMPTY);

  private static final ByteString SUCCEEDED =
      TxnResponse.newBuilder().setSucceeded(true).build().toByteString();

  private ResponseEncoder() {}

  /** Returns a serialized {@code PutResponse}. */
  public static ByteString put(long revision, @Nullable KeyValue previous) {
    return headerOnly(revision).concat(keyValue(PutResponse.PREV_KV_FIELD_NUMBER, previous));
  }

  /** Returns a serialized {@code DeleteRangeResponse} with at most one previous key-value. */
  public static ByteString deleteRange(long revision, long deleted, @Nullable KeyValue previous) {
    return headerOnly(revision)
        .concat(DeleteRangeResponse.newBuilder().setDeleted(deleted).build().toByteString())
        .concat(keyValue(DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, previous));
  }

  private static ByteString keyValue(int fieldNumber, @Nullable KeyValue kv) {
    return kv == null
        ? ByteString.EMPTY
        : field(fieldNumber, ChunkedBytes.splitIfHumongous(kv.toByteString()));
  }

  /** Returns a serialized {@code RangeResponse}. */
  public static ByteString range(long revision, RangeResult result) {
    return headerOnly(revision)
        .concat(result.kvs())
        .concat(rangeTail(result.more(), result.count()));
  }

  /**
   * Returns the serialized {@code TxnResponse} of a top-level transaction.
   *
   * @param operations serialized {@code ResponseOp} messages, in execution order
   */
  public static ByteString txn(long revision, boolean succeeded, List<ByteString> operations) {
    return txn(headerOnly(revision), succeeded, operations);
  }

  /**
   * Returns the serialized {@code TxnResponse} of a nested transaction, which has an empty header.
   */
  public static ByteString nestedTxn(boolean succeeded, List<ByteString> operations) {
    return txn(EMPTY_HEADER, succeeded, operations);
  }

  /** Wraps a serialized {@code RangeResponse} in a {@code ResponseOp}. */
  public static ByteString rangeOp(ByteString response) {
    return field(ResponseOp.RESPONSE_RANGE_FIELD_NUMBER, response);
  }

  /** Wraps a serialized {@code PutResponse} in a {@code ResponseOp}. */
  public static ByteString putOp(ByteString response) {
    return field(ResponseOp.RESPONSE_PUT_FIELD_NUMBER, response);
  }

  /** Wraps a serialized {@code DeleteRangeResponse} in a {@code ResponseOp}. */
  public static ByteString deleteRangeOp(ByteString response) {
    return field(ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER, response);
  }

  /** Wraps a serialized {@code TxnResponse} in a {@code ResponseOp}. */
  public static ByteString txnOp(ByteString response) {
    return field(ResponseOp.RESPONSE_TXN_FIELD_NUMBER, response);
  }

  /** Serializes the fields that follow {@code kvs} in a {@code RangeResponse}. */
  public static ByteString rangeTail(boolean more, long count) {
    return RangeResponse.newBuilder().setMore(more).setCount(count).build().toByteString();
  }

  /** Serializes the field that precedes the operations in a {@code TxnResponse}. */
  static ByteString succeeded(boolean succeeded) {
    return succeeded ? SUCCEEDED : ByteString.EMPTY;
  }

  private static ByteString txn(ByteString header, boolean succeeded, List<ByteString> operations) {
    List<ByteString> parts = new ArrayList<>(operations.size() + 2);
    parts.add(header);
    parts.add(succeeded(succeeded));
    for (ByteString operation : operations) {
      parts.add(field(TxnResponse.RESPONSES_FIELD_NUMBER, operation));
    }
    return ByteString.copyFrom(parts);
  }

  /** Serializes a response of any type that has only a header, which is always field 1. */
  public static ByteString headerOnly(long revision) {
    int length = CodedOutputStream.computeInt64Size(ResponseHeader.REVISION_FIELD_NUMBER, revision);
    return write(
        CodedOutputStream.computeTagSize(PutResponse.HEADER_FIELD_NUMBER)
            + CodedOutputStream.computeUInt32SizeNoTag(length)
            + length,
        out -> {
          out.writeTag(PutResponse.HEADER_FIELD_NUMBER, LENGTH_DELIMITED);
          out.writeUInt32NoTag(length);
          out.writeInt64(ResponseHeader.REVISION_FIELD_NUMBER, revision);
        });
  }

  private static ByteString write(int size, Content content) {
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      content.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("field is larger than its computed size", e);
    }
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  private interface Content {
    void writeTo(CodedOutputStream out) throws IOException;
  }
}
