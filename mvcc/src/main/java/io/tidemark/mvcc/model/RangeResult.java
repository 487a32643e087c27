package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;

/**
 * The result of a {@link RangeQuery}.
 *
 * @param kvs a serialized partial {@code RangeResponse} with only field 2 ({@code kvs}), to be
 *     concatenated with the header and the remaining fields
 * @param size the number of key-values in {@code kvs}
 * @param count the number of keys in the range, regardless of limit and filters
 * @param more whether the limit truncated the result
 */
public record RangeResult(ByteString kvs, int size, long count, boolean more) {
  public static final RangeResult EMPTY = new RangeResult(ByteString.EMPTY, 0, 0, false);
}
