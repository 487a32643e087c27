package io.tidemark.statemachine.read;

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
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import java.io.IOException;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * A range in chunks, all read from one pinned view at one revision.
 *
 * <p>Each element is a serialized RangeResponse. All but the last hold only pairs; the last one
 * alone holds header, {@code more} and {@code count}. Merged in order they equal the answer in one
 * piece. The first chunk has at most 10 pairs; the next ones grow while chunks are small and shrink
 * when they are large, measured against {@code --max-request-bytes}. A range that is sorted by
 * anything but the key is sent as one chunk, under the size limit of a unary Range.
 *
 * <p>The request must be one that can be streamed ({@code
 * AdmissionValidator.unsupportedStreamReason}). The view stays the caller's: it must be open until
 * the last element, and be closed by the caller. Thread: the one that holds the view; each element
 * blocks on disk.
 */
public final class RangeChunkIterator implements Iterator<ByteString> {
  private static final long INITIAL_CHUNK_LIMIT = 10;

  /**
   * A chunk that gets larger than that many times the size aimed at, or megabytes if that is more,
   * is given up and read again with fewer pairs.
   */
  private static final long MAX_CHUNK_SIZE_FACTOR = 16;

  private static final long MIB = 1 << 20;

  /** An end of one zero byte and a key followed by one: "from here on" and "right after". */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final ReadView view;
  private final RangeQuery query;
  private final long chunkBytes;

  private ByteString nextKey;
  private long chunkLimit = INITIAL_CHUNK_LIMIT;
  private long remaining;
  private long count = -1;
  private boolean finished;

  /**
   * A stream over a view.
   *
   * @param chunkBytes the size that chunks aim at, in bytes: half of it and twice it are the bounds
   */
  public RangeChunkIterator(ReadView view, RangeRequest request, int chunkBytes) {
    this.view = view;
    this.query = RangeEvaluator.toQuery(request);
    this.chunkBytes = chunkBytes;
    this.nextKey = request.getKey();
    this.remaining = query.limit() == 0 ? Long.MAX_VALUE : query.limit();
  }

  @Override
  public boolean hasNext() {
    return !finished;
  }

  /**
   * The next chunk.
   *
   * @throws io.tidemark.mvcc.model.RevisionException if the revision asked for cannot be read; then
   *     the first call throws it
   */
  @Override
  public ByteString next() {
    if (finished) {
      throw new NoSuchElementException("the last chunk is out");
    }
    if (query.target() != SortTarget.KEY) {
      finished = true;
      return ResponseEncoder.range(view.revision(), view.range(query));
    }
    RangeResult page = readChunk();
    if (count < 0) {
      count = page.count(); // the first chunk's range is the whole one
    }
    remaining -= page.size();
    finished = query.countOnly() || !page.more() || remaining == 0;
    if (finished) {
      return ResponseEncoder.range(
          view.revision(), new RangeResult(page.kvs(), page.size(), count, page.more()));
    }
    nextKey = lastKey(page.kvs()).concat(ZERO);
    adjustChunkLimit(page.kvs().size());
    return page.kvs();
  }

  /** Values may be much larger than those before, by which the number of rows was chosen. */
  private RangeResult readChunk() {
    while (true) {
      // One pair has to fit, whatever it takes.
      view.limitResponseBytes(
          chunkLimit == 1 ? Long.MAX_VALUE : MAX_CHUNK_SIZE_FACTOR * Math.max(MIB, chunkBytes));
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

  /** The key of the last pair of a page that has one. */
  private static ByteString lastKey(ByteString kvs) {
    try {
      CodedInputStream in = kvs.newCodedInput();
      in.enableAliasing(true);
      ByteString last = ByteString.EMPTY;
      while (!in.isAtEnd()) {
        int tag = in.readTag();
        if (WireFormat.getTagFieldNumber(tag) != RangeResponse.KVS_FIELD_NUMBER) {
          throw new IllegalStateException("a page holds more than pairs");
        }
        last = in.readBytes();
      }
      return KeyValue.parseFrom(last).getKey(); // a copy: it does not keep the page alive
    } catch (IOException e) {
      throw new IllegalStateException("a page is unreadable", e);
    }
  }
}
