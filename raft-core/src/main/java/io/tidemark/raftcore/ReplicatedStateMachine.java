package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import java.nio.file.Path;

/**
 * The application of a replicated log. It receives each committed entry once and in order, on the
 * apply thread. Any exception is fatal for the member.
 */
public interface ReplicatedStateMachine {
  /** Applies an entry that a member has proposed, or the command of a configuration change. */
  void apply(long term, long index, ByteString entry);

  /** Records that an entry without a command, such as a new leader's first one, is applied. */
  void advance(long term, long index);

  /**
   * Returns the configuration as of the last applied entry, which a checkpoint must preserve.
   * Before the first entry, it is the initial cluster on a member that bootstraps one, and {@link
   * ConfState#NONE} on any other. Also called once on the starting thread.
   */
  ConfState confState();

  /**
   * Replaces the state with a checkpoint that the leader has sent.
   *
   * @param index the last index that the checkpoint must contain
   */
  void restore(Path checkpoint, long index);

  /**
   * Returns whether the leader may append an entry that a peer has forwarded. An entry that cannot
   * be applied would stop every member. Called on an event loop; must not block.
   */
  boolean accepts(ByteString entry);

  /**
   * Returns the entry that the leader appends for a proposal, which may have been under way for
   * long. Called on an event loop; must not block.
   */
  default ByteString beforeAppend(ByteString entry) {
    return entry;
  }
}
