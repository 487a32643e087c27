package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortTarget;
import java.io.IOException;
import java.util.NoSuchElementException;

/**
 * Reads a range in chunks, all from one snapshot of the store at one revision.
 *
 * <p>The {@code kvs} of all chunks, with {@code more} and {@code count} of the last one, equal the
 * result of the whole range. The first chunk has at most 10 key-value pairs, and the limit then
 * doubles or halves to keep chunks near a target size. A range that is not sorted by key is
 * returned as a single chunk, under the size limit of a unary Range.
 *
 * <p>The request must have no explicit sort order other than ascending by key. The caller owns the
 * view and must keep it open until the last chunk. Confined to the thread that owns the view; each
 * read blocks on disk I/O.
 */
public final class RangeChunkIterator {
  private static final long INITIAL_CHUNK_LIMIT = 10;

  /** A single zero byte. Appending it to a key gives the key's immediate successor. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final ReadView view;
  private final RangeQuery query;
  private final long chunkBytes;
  private final long maxChunkBytes;

  private ByteString nextKey;
  private long chunkLimit = INITIAL_CHUNK_LIMIT;
  private long remaining;
  private long count = -1;
  private boolean finished;

  /**
   * Creates an iterator.
   *
   * @param chunkBytes the target chunk size; the number of keys per chunk is adjusted when a chunk
   *     is under half or over twice this size
   * @param maxChunkBytes the size above which a chunk is read again with fewer keys
   */
  public RangeChunkIterator(
      ReadView view, RangeRequest request, int chunkBytes, long maxChunkBytes) {
    this.maxChunkBytes = maxChunkBytes;
    this.view = view;
    this.query = RangeEvaluator.toQuery(request);
    this.chunkBytes = chunkBytes;
    this.nextKey = request.getKey();
    this.remaining = query.limit() == 0 ? Long.MAX_VALUE : query.limit();
  }

  /** Returns an independent iterator at the same position, on another view of the same state. */
  public RangeChunkIterator copy(ReadView sameState) {
    return new RangeChunkIterator(this, sameState);
  }

  private RangeChunkIterator(RangeChunkIterator other, ReadView view) {
    this.view = view;
    this.query = other.query;
    this.chunkBytes = other.chunkBytes;
    this.maxChunkBytes = other.maxChunkBytes;
    this.nextKey = other.nextKey;
    this.chunkLimit = other.chunkLimit;
    this.remaining = other.remaining;
    this.count = other.count;
    this.finished = other.finished;
  }

  public boolean hasNext() {
    return !finished;
  }

  /**
   * Reads the next chunk. Its {@code count} is that of the whole range.
   *
   * @throws io.tidemark.mvcc.model.RevisionException if the revision is compacted or in the future
   */
  public RangeResult next() {
    if (finished) {
      throw new NoSuchElementException("no more chunks");
    }
    if (query.target() != SortTarget.KEY) {
      finished = true;
      return view.range(query); // within the limit that the caller has set on the view
    }
    RangeResult chunk = readChunk();
    if (count < 0) {
      count = chunk.count(); // later queries count only the rest of the range
    }
    remaining -= chunk.size();
    finished = query.countOnly() || !chunk.more() || remaining == 0;
    if (!finished) {
      nextKey = lastKey(chunk.kvs()).concat(ZERO);
      adjustChunkLimit(chunk.kvs().size());
    }
    return new RangeResult(chunk.kvs(), chunk.size(), count, chunk.more());
  }

  /**
   * Reads one chunk, retrying with fewer keys if it is too large. The number of keys is based on
   * earlier chunks, whose values may have been much smaller.
   */
  private RangeResult readChunk() {
    while (true) {
      // A single key-value pair is always returned, regardless of its size.
      view.limitResponseBytes(chunkLimit == 1 ? Long.MAX_VALUE : maxChunkBytes);
      try {
        return view.range(chunkQuery());
      } catch (ResponseTooLargeException e) {
        chunkLimit = Math.max(1, Math.min(chunkLimit, remaining) / 16);
      }
    }
  }

  private RangeQuery chunkQuery() {
    return new RangeQuery(
        new KeyRange(nextKey, query.range().rangeEnd()),
        query.revision(),
        Math.min(chunkLimit, remaining),
        query.order(),
        query.target(),
        query.keysOnly(),
        query.countOnly(),
        query.bounds());
  }

  private void adjustChunkLimit(long lastBytes) {
    if (lastBytes < chunkBytes / 2) {
      chunkLimit = Math.min(chunkLimit * 2, Integer.MAX_VALUE);
    } else if (lastBytes > 2 * chunkBytes) {
      chunkLimit = Math.max(1, chunkLimit / 2);
    }
  }

  /** Returns the key of the last key-value pair in a non-empty chunk. */
  private static ByteString lastKey(ByteString kvs) {
    try {
      CodedInputStream in = kvs.newCodedInput();
      in.enableAliasing(true);
      ByteString last = ByteString.EMPTY;
      while (!in.isAtEnd()) {
        int tag = in.readTag();
        if (WireFormat.getTagFieldNumber(tag) != RangeResponse.KVS_FIELD_NUMBER) {
          throw new IllegalStateException("range chunk contains a field other than kvs");
        }
        last = in.readBytes();
      }
      return KeyValue.parseFrom(last).getKey(); // a copy, which does not retain the chunk
    } catch (IOException e) {
      throw new IllegalStateException("failed to parse a range chunk", e);
    }
  }
}
