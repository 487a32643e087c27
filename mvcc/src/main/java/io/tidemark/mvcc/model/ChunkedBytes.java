package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps large responses out of humongous arrays. G1 rounds an array of half a region or more (512
 * KiB on a small heap) up to whole regions, so it can take twice its size.
 */
public final class ChunkedBytes {
  /** The size at which the builder of a response starts a new array. */
  public static final int CHUNK_BYTES = 32 * 1024;

  /** From this size on, an array may be humongous. */
  public static final int HUMONGOUS_BYTES = 500 * 1024;

  private ChunkedBytes() {}

  /** Returns {@code bytes}, or a copy in small arrays if it may be humongous. */
  public static ByteString splitIfHumongous(ByteString bytes) {
    if (bytes.size() < HUMONGOUS_BYTES) {
      return bytes;
    }
    List<ByteString> chunks = new ArrayList<>();
    for (int from = 0; from < bytes.size(); from += CHUNK_BYTES) {
      ByteString chunk = bytes.substring(from, Math.min(bytes.size(), from + CHUNK_BYTES));
      chunks.add(UnsafeByteOperations.unsafeWrap(chunk.toByteArray()));
    }
    return ByteString.copyFrom(chunks);
  }
}
