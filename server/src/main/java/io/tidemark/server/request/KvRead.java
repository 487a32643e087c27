package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.kv.KvResponse;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads a response with key-values, which may have any size. Its position is a revision and a key,
 * so each further part comes from a new view. Used by one read thread at a time.
 */
public class KvRead implements RepeatableRead {
  private final ResponseHeaders headers;
  private final Function<ReadView, KvResponse> reader;
  private volatile @Nullable KvResponse body;
  private int headerBytes;

  /**
   * Creates a read.
   *
   * @param reader returns the response without its header
   */
  public KvRead(ResponseHeaders headers, Function<ReadView, KvResponse> reader) {
    this.headers = headers;
    this.reader = reader;
  }

  /** Returns the revision for the header. */
  long revision(ReadView view) {
    return view.revision();
  }

  @Override
  public ByteString apply(ReadView view) {
    KvResponse fields = reader.apply(view);
    ByteString header = headers.encodeField(revision(view));
    body = fields;
    headerBytes = header.size();
    return header.concat(fields.takeFirst());
  }

  @Override
  public long size(ByteString first) {
    KvResponse fields = body;
    return fields == null ? first.size() : (long) headerBytes + fields.size();
  }

  /** The first bytes may have come from elsewhere, so the response may have yet to be measured. */
  @Override
  public ByteString readAgain(ReadView view, long remainingBytes) {
    KvResponse fields = body;
    if (fields == null) {
      view.measureOnly();
      fields = reader.apply(view);
      body = fields;
    }
    return fields.read(view, fields.size() - remainingBytes, CHUNK_BYTES);
  }

  @Override
  public long heapBytes(long requestBytes) {
    return requestBytes + ofBody(KvResponse::heapBytes);
  }

  @Override
  public long readBytes(long size) {
    return ofBody(KvResponse::readBytes);
  }

  @Override
  public PinnedView pin(ReadView view) {
    return view.pinRevision(Math.min(view.revision(), ofBody(KvResponse::oldestRevision)));
  }

  private long ofBody(ToLongFunction<KvResponse> size) {
    KvResponse fields = body;
    return fields == null ? 0 : size.applyAsLong(fields);
  }
}
