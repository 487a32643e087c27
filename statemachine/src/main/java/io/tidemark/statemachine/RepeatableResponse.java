package io.tidemark.statemachine;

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
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The response of a write, with queries of the store's history in place of its key-values. It is
 * derived from the command and its result afterwards, so applying costs nothing more, and it refers
 * to neither of them. Immutable.
 *
 * <p>An operation saw the keys that the command had changed before it as they are at the command's
 * revision, and all others as they were at the revision before. Its bytes are kept if that revision
 * has been compacted, or if the history lacks what it saw, because a key was changed twice.
 */
public final class RepeatableResponse {
  /** The heap of a {@link Part}, or of a range in it, without bytes and keys. */
  private static final int PART_BYTES = 320;

  private final List<Part> parts = new ArrayList<>();
  private final ByteString tail;
  private final long checksum;
  private long heapBytes;

  /** Runs a query, and encodes its result as the last fields of an operation's response. */
  private interface Reader {
    /** Reads in the middle of the query's revision, unless {@code changed} is null. */
    ByteString read(ReadView view, RangeQuery query, @Nullable KeyRangeSet changed);
  }

  /** An executed operation, and the offsets of the fields that its reader produces. */
  private record Operation(RangeQuery query, Reader reader, boolean wrote, int start, int end) {}

  /** Some bytes that are kept, and the query for those that follow. */
  private record Part(
      ByteString kept, RangeQuery query, @Nullable KeyRangeSet changed, Reader reader) {}

  /**
   * Describes the response of a command. May block on disk I/O.
   *
   * @param view includes the command
   * @return null if no part of the response can be read again
   */
  public static @Nullable RepeatableResponse of(
      Command command, CommandResult.Success result, ReadView view) {
    List<Operation> operations = new Parser(result.response()).parse(command);
    RepeatableResponse response = new RepeatableResponse(operations, result, view);
    return response.parts.isEmpty() ? null : response;
  }

  private RepeatableResponse(
      List<Operation> operations, CommandResult.Success result, ReadView view) {
    ByteString response = result.response();
    long before = result.revision() - (operations.stream().anyMatch(Operation::wrote) ? 1 : 0);
    KeyRangeSet changed = new KeyRangeSet();
    int offset = 0;
    for (Operation op : operations) {
      long revision = op.query.revision() > 0 ? op.query.revision() : before;
      if (op.start < op.end && revision >= view.compactRevision()) {
        List<KeyRange> earlier =
            op.query.revision() > 0 ? List.of() : changed.intersection(op.query.range());
        if (earlier.isEmpty() || isInHistory(op, result, earlier, changed, view)) {
          ByteString kept = keep(response.substring(offset, op.start));
          RangeQuery query = keep(op.query, earlier.isEmpty() ? revision : result.revision());
          parts.add(new Part(kept, query, earlier.isEmpty() ? null : keep(earlier), op.reader));
          offset = op.end;
        }
      }
      if (op.wrote) {
        changed.add(op.query.range());
      }
    }
    tail = parts.isEmpty() ? ByteString.EMPTY : keep(response.substring(offset));
    checksum = checksum(response);
  }

  /** Returns whether an operation that saw earlier changes is worth reading again, and can be. */
  private static boolean isInHistory(
      Operation op,
      CommandResult.Success result,
      List<KeyRange> earlier,
      KeyRangeSet changed,
      ReadView view) {
    return op.end - op.start > (long) earlier.size() * PART_BYTES
        && op.reader
            .read(view, at(op.query, op.query.range(), result.revision()), changed)
            .equals(result.response().substring(op.start, op.end));
  }

  /** Copies bytes, because they share their arrays with the rest of the request or the response. */
  private ByteString keep(ByteString bytes) {
    heapBytes += bytes.size();
    return ChunkedBytes.splitIfHumongous(ByteString.copyFrom(bytes.toByteArray()));
  }

  private KeyRange keep(KeyRange range) {
    heapBytes += PART_BYTES;
    return new KeyRange(keep(range.key()), keep(range.rangeEnd()));
  }

  private KeyRangeSet keep(List<KeyRange> ranges) {
    KeyRangeSet set = new KeyRangeSet();
    ranges.forEach(range -> set.add(keep(range)));
    return set;
  }

  private RangeQuery keep(RangeQuery query, long revision) {
    return at(query, keep(query.range()), revision);
  }

  private static RangeQuery at(RangeQuery query, KeyRange range, long revision) {
    return new RangeQuery(
        range,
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
      response =
          response.concat(part.kept).concat(part.reader.read(view, part.query, part.changed));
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

  private static ByteString readRange(
      ReadView view, RangeQuery query, @Nullable KeyRangeSet changed) {
    RangeResult result = changed == null ? view.range(query) : view.range(query, changed);
    return result.kvs().concat(ResponseEncoder.rangeTail(result.more(), result.count()));
  }

  /** The {@code prev_kv} of a put has the same field number as the {@code kvs} of a range. */
  private static ByteString readOverwritten(
      ReadView view, RangeQuery query, @Nullable KeyRangeSet changed) {
    return (changed == null ? view.range(query) : view.range(query, changed)).kvs();
  }

  /** What was changed earlier was deleted earlier. */
  private static ByteString readDeleted(
      ReadView view, RangeQuery query, @Nullable KeyRangeSet changed) {
    ResponseEncoder.PrevKvs previous = new ResponseEncoder.PrevKvs();
    KeyRange whole = query.range();
    for (KeyRange range : changed == null ? List.of(whole) : changed.complementIn(whole)) {
      view.forEach(
          range,
          query.revision() - (changed == null ? 0 : 1),
          kv -> {
            previous.add(kv);
            return true;
          });
    }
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
