package io.tidemark.member.apply;

import com.google.protobuf.ByteString;
import io.tidemark.statemachine.AppliedEntry;
import java.util.Optional;

/**
 * Receives every applied entry in log order, after its effects have become visible to reads and
 * watchers. Called on the apply thread; implementations must not block.
 */
public interface ApplyListener {
  /**
   * Lets a test observe the entries of a member process. A member asks each implementation that
   * {@link java.util.ServiceLoader} finds, and no shipped jar contains one. Its listener has an
   * entry before the member responds to a client.
   */
  interface Provider {
    Optional<ApplyListener> forMember(String name);
  }

  /**
   * Called after an entry with commands has been applied.
   *
   * @param bytes the encoded entry as stored in the log
   * @param startNanos the {@link System#nanoTime} at which applying began
   * @param endNanos the same at which it ended
   */
  void onApplied(AppliedEntry entry, long index, ByteString bytes, long startNanos, long endNanos);

  /** Called after an entry without commands has advanced the applied index. */
  void onAdvanced(long index);

  /** Called after a snapshot with applied index {@code index} has replaced the store. */
  void onRestored(long index);
}
