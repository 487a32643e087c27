package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command with which the leader sets and removes the checkpoints of leases. Compare etcd's
 * {@code LeaseCheckpointRequest}.
 *
 * @param term the leader's term; the command has no effect in an entry of another term
 */
public record LeaseCheckpoints(long term, List<Checkpoint> checkpoints) {
  private static final int CHECKPOINT_BYTES = 3 * Long.BYTES;

  public LeaseCheckpoints {
    checkpoints = List.copyOf(checkpoints);
  }

  /**
   * The checkpoint of one lease.
   *
   * @param grantIndex see {@link Lease#grantIndex}
   * @param millis see {@link Lease#checkpointMillis}
   */
  public record Checkpoint(long id, long grantIndex, long millis) {
    public Checkpoint {
      if (millis < 0) {
        throw new IllegalArgumentException("lease checkpoint is negative");
      }
    }
  }

  /** Encodes the term, and the fields of each checkpoint in their order, 8 bytes each. */
  public ByteString encode() {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES + checkpoints.size() * CHECKPOINT_BYTES);
    out.putLong(term);
    checkpoints.forEach(each -> out.putLong(each.id).putLong(each.grantIndex).putLong(each.millis));
    return UnsafeByteOperations.unsafeWrap(out.array());
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public static LeaseCheckpoints decode(ByteString bytes) {
    if (bytes.size() % CHECKPOINT_BYTES != Long.BYTES) {
      throw new IllegalArgumentException(
          "lease checkpoints have an invalid length of " + bytes.size() + " bytes");
    }
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    long term = in.getLong();
    List<Checkpoint> checkpoints = new ArrayList<>();
    while (in.hasRemaining()) {
      checkpoints.add(new Checkpoint(in.getLong(), in.getLong(), in.getLong()));
    }
    return new LeaseCheckpoints(term, checkpoints);
  }
}
