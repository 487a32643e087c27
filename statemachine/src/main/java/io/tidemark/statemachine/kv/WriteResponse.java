package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The response of a write, with queries of the store's history in place of its key-values. It is
 * derived from the command and its result, and refers to neither of them. Used by one thread at a
 * time.
 *
 * <p>Applying a command reads at most a few single keys for its response. The member that responds
 * reads all others here, after the entry is committed. It also reads them again for a slow client.
 */
public final class WriteResponse {
  /** The heap of an operation, without its bytes and keys. */
  private static final int OPERATION_BYTES = 832;

  /** The tag of a transaction's {@code succeeded}, and of a deletion's {@code deleted}. */
  private static final byte OUTCOME_TAG = 2 << 3;

  /** The fields of a response that follow its header. */
  private interface Body extends Function<ReadOnlyKvView, KvResponse> {}

  private record Operation(int fieldNumber, ByteString header, Body body) {}

  private final long revision;
  private final Body body;
  private EarlierWrites writes = new EarlierWrites();
  private int nextSub;
  private long heapBytes;
  private long oldestRangeRevision = Long.MAX_VALUE;

  /**
   * Describes a response. Does not block.
   *
   * @param command a put, a deletion or a transaction
   */
  public WriteResponse(Command command, CommandResult.Success result) {
    this.revision = result.revision();
    try {
      this.body = new Parser(result.response()).parse(command);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to parse a locally generated response", e);
    }
  }

  /** Returns whether the response of a command can have key-values. */
  public static boolean hasKeyValues(Command command) {
    InternalRaftRequest m = command.toMessage();
    return m.hasTxn() || m.getPut().getPrevKv() || m.getDeleteRange().getPrevKv();
  }

  /** Returns the estimated heap of this object. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the oldest revision that the response reads. */
  public long oldestRevision() {
    return Math.min(before(), oldestRangeRevision);
  }

  /**
   * Reads the response without its header. Blocks on disk I/O.
   *
   * @param view includes the command
   * @throws CancellationException if {@code cancelled} is true before an operation
   * @throws RevisionException if the view lacks the history that the command saw
   */
  public KvResponse read(ReadView view, BooleanSupplier cancelled) {
    return body.apply(new ReadOnlyKvView(view, cancelled));
  }

  /** Reads the whole response, with a header that has only the revision. */
  public ByteString readAll(ReadView view) {
    return ResponseEncoder.headerOnly(revision).concat(read(view, () -> false).readAll(view));
  }

  /** Finds the outcomes in the output of {@link ResponseEncoder}, and skips its key-values. */
  private final class Parser {
    private final ByteString response;
    private final CodedInputStream in;

    Parser(ByteString response) {
      this.response = response;
      this.in = response.newCodedInput();
    }

    Body parse(Command command) throws IOException {
      readHeader();
      InternalRaftRequest m = command.toMessage();
      return switch (command.kind()) {
        case PUT -> put(m.getPut());
        case DELETE_RANGE -> deletion(m.getDeleteRange(), readOutcome(response.size()));
        case TXN -> txn(m.getTxn(), response.size());
        default -> throw new IllegalArgumentException("the response has no key-values: " + command);
      };
    }

    private Body txn(TxnRequest request, int end) throws IOException {
      boolean succeeded = readOutcome(end) != 0;
      List<Operation> operations = new ArrayList<>();
      for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
        in.readTag();
        int opEnd = in.readRawVarint32() + in.getTotalBytesRead();
        int fieldNumber = WireFormat.getTagFieldNumber(in.readTag());
        in.readRawVarint32(); // a ResponseOp has only one field
        ByteString header = readHeader();
        Body rest =
            switch (op.getRequestCase()) {
              case REQUEST_RANGE -> range(op.getRequestRange());
              case REQUEST_PUT -> put(op.getRequestPut());
              case REQUEST_DELETE_RANGE -> deletion(op.getRequestDeleteRange(), readOutcome(opEnd));
              case REQUEST_TXN -> txn(op.getRequestTxn(), opEnd);
              case REQUEST_NOT_SET ->
                  throw new IllegalArgumentException("operation without a request");
            };
        in.skipRawBytes(opEnd - in.getTotalBytesRead());
        operations.add(new Operation(fieldNumber, header, rest));
      }
      return toBody(succeeded, operations);
    }

    private ByteString readHeader() throws IOException {
      int start = in.getTotalBytesRead();
      in.skipField(in.readTag());
      heapBytes += OPERATION_BYTES;
      return keep(response.substring(start, in.getTotalBytesRead()));
    }

    private long readOutcome(int end) throws IOException {
      int offset = in.getTotalBytesRead();
      if (offset == end || response.byteAt(offset) != OUTCOME_TAG) {
        return 0;
      }
      in.readTag();
      return in.readInt64();
    }
  }

  private static Body toBody(boolean succeeded, List<Operation> operations) {
    return view -> {
      KvResponse fields = new KvResponse().add(ResponseEncoder.succeeded(succeeded));
      operations.forEach(op -> fields.addOperation(op.fieldNumber, op.header, op.body.apply(view)));
      return fields;
    };
  }

  private Body range(RangeRequest request) {
    RangeQuery query = RangeEvaluator.toQuery(request);
    RangeQuery kept = query.at(keep(query.range()), query.revision());
    if (kept.revision() > 0) {
      oldestRangeRevision = Math.min(oldestRangeRevision, kept.revision());
    }
    EarlierWrites earlier = writes;
    return view ->
        kept.revision() > 0
            ? KvResponse.ofRange(view.checkedView(), kept, EarlierWrites.NONE)
            : KvResponse.ofRange(view.checkedView(), kept.at(kept.range(), before()), earlier);
  }

  private Body put(PutRequest request) {
    KeyRange key = keep(KeyRange.single(request.getKey()));
    Body previous = previous(request.getPrevKv(), key, PutResponse.PREV_KV_FIELD_NUMBER);
    writes = writes.thenPut(key.key(), nextSub++);
    return previous;
  }

  private Body deletion(DeleteRangeRequest request, long deleted) {
    if (deleted == 0) {
      return view -> new KvResponse();
    }
    KeyRange range = keep(new KeyRange(request.getKey(), request.getRangeEnd()));
    Body previous = previous(request.getPrevKv(), range, DeleteRangeResponse.PREV_KVS_FIELD_NUMBER);
    writes = writes.thenDelete(range);
    nextSub += (int) deleted;
    ByteString outcome =
        DeleteRangeResponse.newBuilder().setDeleted(deleted).build().toByteString();
    return view -> new KvResponse().add(outcome).add(previous.apply(view));
  }

  private Body previous(boolean requested, KeyRange range, int fieldNumber) {
    if (!requested) {
      return view -> new KvResponse();
    }
    EarlierWrites earlier = writes;
    return view -> {
      RangeQuery query = RangeQuery.of(range, before());
      return new KvResponse().add(view.checkedView().scan(query, earlier, fieldNumber));
    };
  }

  /** Returns the revision that the command started from. */
  private long before() {
    return writes.isEmpty() ? revision : revision - 1;
  }

  private KeyRange keep(KeyRange range) {
    return new KeyRange(keep(range.key()), keep(range.rangeEnd()));
  }

  /** Copies bytes, because they share their arrays with the rest of the request or the response. */
  private ByteString keep(ByteString bytes) {
    heapBytes += bytes.size();
    return ByteString.copyFrom(bytes.toByteArray());
  }
}
