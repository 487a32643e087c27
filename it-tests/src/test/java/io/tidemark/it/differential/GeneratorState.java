package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Supplies random keys, values, leases and revisions to the request generators. Tracks the current
 * and the compact revision in order to favor boundary values.
 */
final class GeneratorState {
  static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

  private static final List<ByteString> KEYS =
      List.of(
          bytes("\0"),
          bytes("a"),
          bytes("a\0"),
          bytes("a\1"),
          bytes("ab"),
          bytes("b"),
          bytes("c"),
          ByteString.copyFrom(new byte[] {(byte) 0xff}));
  private static final List<ByteString> VALUES =
      List.of(ByteString.EMPTY, bytes("0"), bytes("1"), bytes("long ".repeat(60)), bytes("\0"));

  /** The IDs of the leases that a run grants and revokes. */
  private static final long[] LEASES = {7, -8, Long.MAX_VALUE};

  private static final long UNKNOWN_LEASE = 99;

  private final Random random;
  private final Set<Long> openEndedDeletes = new HashSet<>();
  private long currentRevision = 1;
  private long compactRevision = -1;

  GeneratorState(long seed) {
    this.random = new Random(seed);
  }

  /** Updates the current and the compact revision from a request and etcd's response to it. */
  void update(DifferentialRequest request, RawResponse response) {
    if (!response.isOk() || response.messages().isEmpty()) {
      return;
    }
    long revision = revision(response.messages().get(0));
    if (revision > currentRevision
        && request.message() instanceof TxnRequest txn
        && RandomTxnRequests.hasOpenEndedDelete(txn)) {
      openEndedDeletes.add(revision);
    }
    currentRevision = Math.max(currentRevision, revision);
    if (request.message() instanceof CompactionRequest compaction) {
      compactRevision = compaction.getRevision();
    }
  }

  private static long revision(ByteString message) {
    try {
      for (RawProtoFields.Field field : RawProtoFields.of(message).fields()) {
        if (field.number() == 1) {
          return ResponseHeader.parseFrom(field.content()).getRevision();
        }
      }
      return 0;
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("failed to parse the response header", e);
    }
  }

  /**
   * Returns the highest revision up to the given one at which etcd 3.7 can be compacted safely. A
   * transaction with an open-ended delete may put a deleted key again. If etcd is compacted at that
   * revision, it drops the put and crashes on the next read of the key.
   */
  long safeCompactRevision(long revision) {
    long safe = revision;
    while (openEndedDeletes.contains(safe)) {
      safe--;
    }
    return safe;
  }

  long currentRevision() {
    return currentRevision;
  }

  long compactRevision() {
    return compactRevision;
  }

  int nextInt(int bound) {
    return random.nextInt(bound);
  }

  /** Returns true with the given probability. */
  boolean chancePercent(int percent) {
    return random.nextInt(100) < percent;
  }

  /** Returns a random key, which is empty (and so invalid) in 1% of calls. */
  ByteString key() {
    return chancePercent(1) ? ByteString.EMPTY : KEYS.get(random.nextInt(KEYS.size()));
  }

  ByteString value() {
    return VALUES.get(random.nextInt(VALUES.size()));
  }

  /** Returns a non-empty range end: the open end, a key, or the immediate successor of a key. */
  ByteString rangeEnd() {
    ByteString key = KEYS.get(random.nextInt(KEYS.size()));
    return switch (random.nextInt(4)) {
      case 0 -> OPEN_END;
      case 1 -> key.concat(OPEN_END);
      default -> key;
    };
  }

  long lease() {
    return LEASES[random.nextInt(LEASES.length)];
  }

  /** Returns a lease ID, occasionally one that is never granted. */
  long anyLease() {
    return chancePercent(8) ? UNKNOWN_LEASE : lease();
  }

  /**
   * Returns a revision that is within 3 of the current or the compact revision, between the two,
   * negative, or {@code Long.MAX_VALUE}.
   */
  long revision() {
    return switch (random.nextInt(10)) {
      case 0, 1 -> compactRevision + smallOffset();
      case 2, 3 -> currentRevision + smallOffset();
      case 4 -> random.nextInt(20) == 0 ? Long.MAX_VALUE : -1 - random.nextInt(3);
      default -> readableRevision();
    };
  }

  /** Returns a revision that is neither compacted nor in the future. */
  long readableRevision() {
    long oldest = Math.max(compactRevision, 1);
    return oldest + random.nextInt((int) Math.min(currentRevision - oldest, 1 << 20) + 1);
  }

  private int smallOffset() {
    return random.nextInt(7) - 3;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
