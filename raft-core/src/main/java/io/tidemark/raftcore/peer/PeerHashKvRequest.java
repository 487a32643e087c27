package io.tidemark.raftcore.peer;

import io.tidemark.mvcc.hash.KvHash;
import java.util.Optional;

/**
 * Requests a peer's KV hash for the corruption check.
 *
 * <p>Wire format: hash version, revision and compact revision, 8 bytes each.
 *
 * @param revision the highest revision to include
 * @param compactRevision the compact revision that the peer's store must have
 */
public record PeerHashKvRequest(long revision, long compactRevision) {
  byte[] encode() {
    return LongArrayCodec.toBytes(new long[] {KvHash.VERSION, revision, compactRevision});
  }

  /**
   * Decodes a request. Returns empty if it is malformed or names another hash version, whose hashes
   * would not be comparable.
   */
  static Optional<PeerHashKvRequest> decode(byte[] bytes) {
    long[] numbers = LongArrayCodec.fromBytes(bytes);
    return numbers.length == 3 && numbers[0] == KvHash.VERSION
        ? Optional.of(new PeerHashKvRequest(numbers[1], numbers[2]))
        : Optional.empty();
  }
}
