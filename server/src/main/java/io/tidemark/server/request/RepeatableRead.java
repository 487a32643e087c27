package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import java.util.function.Function;

/**
 * A read whose response, after its header and a few more numbers, depends only on its view. A large
 * one therefore need not stay in memory while its client is slow, and {@link #apply} may return
 * only its first bytes.
 */
@FunctionalInterface
public interface RepeatableRead extends Function<ReadView, ByteString> {
  /** The least that is kept of a response that has been read again. */
  int CHUNK_BYTES = 512 * 1024;

  /** Returns the heap that this object keeps; by default, the call's request. */
  default long heapBytes(long requestBytes) {
    return requestBytes;
  }

  /** Returns the size of the whole response, given the first bytes that {@link #apply} returned. */
  default long size(ByteString first) {
    return first.size();
  }

  /** Returns the heap that {@link #readAgain} may need, given the size of the response. */
  default long readBytes(long size) {
    return size;
  }

  /** Keeps readable what {@link #readAgain} needs of the view that {@link #apply} has read. */
  default PinnedView pin(ReadView view) {
    return view.pin();
  }

  /**
   * Returns the next bytes of the response, at least one. Calls follow each other, and never go
   * back. By default, it builds the whole response again, and keeps a part of it.
   *
   * @param remainingBytes the distance of the first byte from the end of the response
   */
  default ByteString readAgain(ReadView view, long remainingBytes) {
    ByteString whole = apply(view);
    int from = Math.toIntExact(whole.size() - remainingBytes);
    int size = (int) Math.min(remainingBytes, Math.max(CHUNK_BYTES, whole.size() / 8));
    return UnsafeByteOperations.unsafeWrap(whole.substring(from, from + size).toByteArray());
  }
}
