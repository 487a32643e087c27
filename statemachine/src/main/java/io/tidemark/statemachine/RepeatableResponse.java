package io.tidemark.statemachine;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.ChunkedBytes;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The response of a write, with queries of the store's history in place of its key-values. It is
 * derived from the command and its result afterwards, so applying costs nothing more, and it refers
 * to neither of them. Immutable.
 *
 * <p>An operation saw its keys as they are at the command's revision unless the command changed
 * them later, and as they are at the revision before unless the command had changed them earlier.
 * If it did both, or if that revision has been compacted, the operation's bytes are kept.
 */
public final class RepeatableResponse {
  /** The heap of a {@link Part} without its bytes and keys. */
  private static final int PART_BYTES = 320;

  private final List<Part> parts = new ArrayList<>();
  private final ByteString tail;
  private final long checksum;
  private long heapBytes;

  /** Runs a query, and encodes its result as the last fields of an operation's response. */
  private interface Reader extends BiFunction<ReadView, RangeQuery, ByteString> {}

  /** An executed operation, and the offsets of the fields that its reader produces. */
  private record Operation(RangeQuery query, Reader reader, boolean wrote, int start, int end) {}

  /** Some bytes that are kept, and the query for those that follow. */
  private record Part(ByteString kept, RangeQuery query, Reader reader) {}

  /**
   * Describes the response of a command. Does not block.
   *
   * @param compactRevision that of the view from which it will be read
   * @return null if no part of the response can be read again
   */
  public static @Nullable RepeatableResponse of(
      Command command, CommandResult.Success result, long compactRevision) {
    List<Operation> operations = new Parser(result.response()).parse(command);
    RepeatableResponse response = new RepeatableResponse(operations, result, compactRevision);
    return response.parts.isEmpty() ? null : response;
  }

  private RepeatableResponse(
      List<Operation> operations, CommandResult.Success result, long compactRevision) {
    List<Boolean> changedEarlier = followsChange(operations, /* byItself= */ false);
    List<Boolean> changedLater =
        Lists.reverse(followsChange(Lists.reverse(operations), /* byItself= */ true));
    int offset = 0;
    for (int i = 0; i < operations.size(); i++) {
      Operation operation = operations.get(i);
      long revision = operation.query.revision();
      if (revision == 0 && !(changedEarlier.get(i) && changedLater.get(i))) {
        revision = changedLater.get(i) ? result.revision() - 1 : result.revision();
      }
      if (operation.start < operation.end && revision >= Math.max(1, compactRevision)) {
        ByteString kept = keep(result.response().substring(offset, operation.start));
        parts.add(new Part(kept, keep(operation.query, revision), operation.reader));
        offset = operation.end;
      }
    }
    tail = parts.isEmpty() ? ByteString.EMPTY : keep(result.response().substring(offset));
    checksum = checksum(result.response());
  }

  /** Returns for each operation whether one before it in the list changes any of its keys. */
  private static List<Boolean> followsChange(List<Operation> operations, boolean byItself) {
    KeyRangeSet changed = new KeyRangeSet();
    List<Boolean> follows = new ArrayList<>(operations.size());
    for (Operation operation : operations) {
      KeyRange range = operation.query.range();
      follows.add((byItself && operation.wrote) || !changed.intersection(range).isEmpty());
      if (operation.wrote) {
        changed.add(range);
      }
    }
    return follows;
  }

  /** Copies bytes, because they share their arrays with the rest of the request or the response. */
  private ByteString keep(ByteString bytes) {
    heapBytes += bytes.size();
    return ChunkedBytes.splitIfHumongous(ByteString.copyFrom(bytes.toByteArray()));
  }

  private RangeQuery keep(RangeQuery query, long revision) {
    heapBytes += PART_BYTES;
    return new RangeQuery(
        new KeyRange(keep(query.range().key()), keep(query.range().rangeEnd())),
        revision,
        query.limit(),
        query.order(),
        query.target(),
        query.keysOnly(),
        query.countOnly(),
        query.bounds());
  }

  /** Returns the estimated heap of this object. */
  public long heapBytes() {
    return heapBytes;
  }

  /**
   * Builds the response again. Blocks on disk I/O.
   *
   * @param view a view that includes the command. Its limit on responses is lifted, because the
   *     limits of apply have bounded this one.
   */
  public ByteString read(ReadView view) {
    view.limitResponseBytes(Long.MAX_VALUE);
    ByteString response = ByteString.EMPTY;
    for (Part part : parts) {
      response = response.concat(part.kept).concat(part.reader.apply(view, part.query));
    }
    response = response.concat(tail);
    if (checksum(response) != checksum) {
      throw new IllegalStateException("the history differs from the response of a write");
    }
    return response;
  }

  private static long checksum(ByteString bytes) {
    CRC32C crc = new CRC32C();
    bytes.asReadOnlyByteBufferList().forEach(crc::update);
    return crc.getValue();
  }

  private static ByteString readRange(ReadView view, RangeQuery query) {
    RangeResult result = view.range(query);
    return result.kvs().concat(ResponseEncoder.rangeTail(result.more(), result.count()));
  }

  /** The {@code prev_kv} of a put has the same field number as the {@code kvs} of a range. */
  private static ByteString readOverwritten(ReadView view, RangeQuery query) {
    return view.range(query).kvs();
  }

  private static ByteString readDeleted(ReadView view, RangeQuery query) {
    ResponseEncoder.PrevKvs previous = new ResponseEncoder.PrevKvs();
    view.forEach(
        query.range(),
        query.revision(),
        kv -> {
          previous.add(kv);
          return true;
        });
    return previous.toByteString();
  }

  /** Finds the operations in the output of {@link ResponseEncoder}, and skips their key-values. */
  private static final class Parser {
    /** The tag of a transaction's {@code succeeded}, and of a deletion's {@code deleted}. */
    private static final byte OUTCOME_TAG = 2 << 3;

    private final List<Operation> operations = new ArrayList<>();
    private final ByteString response;
    private final CodedInputStream in;

    Parser(ByteString response) {
      this.response = response;
      this.in = response.newCodedInput();
    }

    List<Operation> parse(Command command) {
      try {
        if (command instanceof Command.Put put) {
          put(put.request(), response.size());
        } else if (command instanceof Command.DeleteRange delete) {
          deleteRange(delete.request(), response.size());
        } else if (command instanceof Command.Txn txn) {
          txn(txn.request(), response.size());
        }
        return operations;
      } catch (IOException e) {
        throw new UncheckedIOException("failed to parse a locally generated response", e);
      }
    }

    private void txn(TxnRequest request, int end) throws IOException {
      for (RequestOp op : readHead(end) ? request.getSuccessList() : request.getFailureList()) {
        enterField(); // the ResponseOp, whose only field is the operation's response
        int opEnd = enterField();
        switch (op.getRequestCase()) {
          case REQUEST_RANGE -> range(op.getRequestRange(), opEnd);
          case REQUEST_PUT -> put(op.getRequestPut(), opEnd);
          case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange(), opEnd);
          case REQUEST_TXN -> txn(op.getRequestTxn(), opEnd);
          case REQUEST_NOT_SET -> throw new IllegalArgumentException("operation without a request");
        }
      }
    }

    private void range(RangeRequest request, int end) throws IOException {
      readHead(end);
      add(RangeEvaluator.toQuery(request), RepeatableResponse::readRange, false, end);
    }

    private void put(PutRequest request, int end) throws IOException {
      readHead(end);
      RangeQuery query = RangeQuery.of(KeyRange.single(request.getKey()), 0);
      add(query, RepeatableResponse::readOverwritten, true, end);
    }

    private void deleteRange(DeleteRangeRequest request, int end) throws IOException {
      RangeQuery query = RangeQuery.of(new KeyRange(request.getKey(), request.getRangeEnd()), 0);
      add(query, RepeatableResponse::readDeleted, readHead(end), end);
    }

    private void add(RangeQuery query, Reader reader, boolean wrote, int end) throws IOException {
      operations.add(new Operation(query, reader, wrote, in.getTotalBytesRead(), end));
      in.skipRawBytes(end - in.getTotalBytesRead());
    }

    /** Skips a response's header, and returns whether it succeeded or deleted any key. */
    private boolean readHead(int end) throws IOException {
      in.skipField(in.readTag());
      int offset = in.getTotalBytesRead();
      return offset < end && response.byteAt(offset) == OUTCOME_TAG && in.skipField(in.readTag());
    }

    /** Reads the tag and the length of a message, and returns the offset of its end. */
    private int enterField() throws IOException {
      in.readTag();
      return in.readRawVarint32() + in.getTotalBytesRead();
    }
  }
}
