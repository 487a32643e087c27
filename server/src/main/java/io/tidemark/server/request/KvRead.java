package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.kv.KvResponse;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads a response with key-values, which may have any size. It begins as a short read, and is
 * repeated as a scan if it has many keys to pass. Used by one read thread at a time.
 */
public class KvRead implements RepeatableRead {
  private static final long MAX_SHORT_READ_KEYS = 2048;

  private final ResponseHeaders headers;
  private final Function<ReadView, KvResponse> reader;
  private volatile @Nullable KvResponse body;
  private int headerBytes;
  private boolean repeated;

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
    view.limitKeys(repeated ? Long.MAX_VALUE : MAX_SHORT_READ_KEYS);
    repeated = true;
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
  public long cachedBytes() {
    return ofBody(KvResponse::cachedBytes);
  }

  @Override
  public void evict() {
    KvResponse fields = body;
    if (fields != null) {
      fields.evict();
    }
  }

  private long ofBody(ToLongFunction<KvResponse> size) {
    KvResponse fields = body;
    return fields == null ? 0 : size.applyAsLong(fields);
  }
}
