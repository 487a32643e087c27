package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.ReadView;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read whose response, after its header and a few more numbers, depends only on its view. A large
 * one therefore need not stay in memory while its client is slow.
 */
@FunctionalInterface
public interface RepeatableRead extends Function<ReadView, @Nullable ByteString> {
  /** The least that is kept of a response that has been read again. */
  int CHUNK_BYTES = 512 * 1024;

  /** Returns the heap that this object keeps; by default, the call's request. */
  default long heapBytes(long requestBytes) {
    return requestBytes;
  }

  /** Returns the error with which the call fails if its view has expired. */
  default EtcdError expiredError() {
    return EtcdError.COMPACTED;
  }

  /**
   * Returns the next bytes of the response, at least one. Calls follow each other, and never go
   * back. By default, it builds the whole response again, and keeps a part of it.
   *
   * @param remainingBytes the distance of the first byte from the end of the response
   */
  default ByteString readAgain(ReadView view, long remainingBytes) {
    ByteString whole = Objects.requireNonNull(apply(view));
    int from = Math.toIntExact(whole.size() - remainingBytes);
    int size = (int) Math.min(remainingBytes, Math.max(CHUNK_BYTES, whole.size() / 8));
    return UnsafeByteOperations.unsafeWrap(whole.substring(from, from + size).toByteArray());
  }
}
