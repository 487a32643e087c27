package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Deduplicates proposals. Tracks recently applied batches and their results, so that a batch with
 * an unknown outcome can be retried without being applied twice (compare the client sessions of the
 * Raft dissertation, section 6.3).
 *
 * <p>For each member, the last {@value #WINDOW_SIZE} sequence numbers of its latest incarnation are
 * tracked; older batches are outdated and are not applied. A proposer must therefore keep its
 * in-flight sequence numbers within that window. Each sequence number is stored in a row of the
 * BATCH table, in slot {@code sequence % WINDOW_SIZE}, so snapshots include it. When a member is
 * removed, its rows are deleted and its remaining batches are outdated.
 *
 * <p>Confined to the apply thread, except for {@link #results}, which is thread-safe.
 */
public final class ProposalDeduplicator {
  /**
   * The number of sequence numbers tracked per member. It defines the keys of the BATCH table, and
   * is the same at every feature level.
   */
  public static final int WINDOW_SIZE = 512;

  private static final int ROW_HEADER_BYTES = 2 * Long.BYTES;

  /** The deduplication status of a batch. */
  enum Status {
    /** Not applied yet. */
    NEW,
    /** Already applied. */
    APPLIED,
    /**
     * From an earlier incarnation or a removed member, or older than the window. Must not be
     * applied.
     */
    OUTDATED
  }

  private final Map<Long, SequenceWindow> windows = new HashMap<>();
  private final Set<Long> removedMembers = new HashSet<>();

  private ProposalDeduplicator() {}

  /** Loads the deduplication state from the store. Blocks on disk I/O. */
  static ProposalDeduplicator load(ReadView view) {
    ProposalDeduplicator deduplicator = new ProposalDeduplicator();
    view.tableScan(
        SystemTable.REMOVED_MEMBER,
        (key, empty) -> deduplicator.removedMembers.add(key.asReadOnlyByteBuffer().getLong()));
    view.tableScan(
        SystemTable.BATCH,
        (key, row) -> {
          ByteBuffer bytes = row.asReadOnlyByteBuffer();
          long member = key.asReadOnlyByteBuffer().getLong();
          deduplicator.markApplied(new BatchId(member, bytes.getLong(), bytes.getLong()));
        });
    return deduplicator;
  }

  Status status(BatchId id) {
    if (id.sequence() < 0) {
      return Status.NEW;
    }
    if (removedMembers.contains(id.memberId())) {
      return Status.OUTDATED;
    }
    SequenceWindow memberWindow = windows.get(id.memberId());
    if (memberWindow == null || id.incarnation() > memberWindow.incarnation) {
      return Status.NEW;
    }
    if (id.incarnation() < memberWindow.incarnation
        || id.sequence() <= memberWindow.highestSequence - WINDOW_SIZE) {
      return Status.OUTDATED;
    }
    return memberWindow.sequences[slot(id)] == id.sequence() ? Status.APPLIED : Status.NEW;
  }

  /**
   * Writes the batch's ID and, unless they are too large, its results in the entry's transaction.
   */
  static void persist(WriteTxn txn, BatchId id, List<CommandResult> results, ApplyLimits limits) {
    if (id.sequence() < 0) {
      return;
    }
    int size = CommandResultCodec.size(results);
    boolean resultsFit = size <= limits.maxStoredResultBytes();
    ByteBuffer row = ByteBuffer.allocate(ROW_HEADER_BYTES + (resultsFit ? size : 0));
    row.putLong(id.incarnation()).putLong(id.sequence());
    if (resultsFit) {
      CommandResultCodec.write(results, row);
    }
    txn.tablePut(SystemTable.BATCH, key(id), UnsafeByteOperations.unsafeWrap(row.array()));
  }

  /** Deletes a member's rows as part of the entry's transaction. */
  static void deleteMemberRows(WriteTxn txn, long member) {
    for (int slot = 0; slot < WINDOW_SIZE; slot++) {
      ByteString key = key(member, slot);
      if (txn.tableGet(SystemTable.BATCH, key) != null) {
        txn.tableDelete(SystemTable.BATCH, key);
      }
    }
  }

  /** Marks all further batches from this member as outdated. */
  void markRemoved(long member) {
    windows.remove(member);
    removedMembers.add(member);
  }

  /** Records that a batch was applied. Ignores a batch from an earlier incarnation. */
  void markApplied(BatchId id) {
    if (id.sequence() < 0) {
      return;
    }
    SequenceWindow memberWindow = windows.get(id.memberId());
    if (memberWindow == null || id.incarnation() > memberWindow.incarnation) {
      memberWindow = new SequenceWindow(id.incarnation());
      windows.put(id.memberId(), memberWindow);
    }
    if (id.incarnation() == memberWindow.incarnation) {
      memberWindow.sequences[slot(id)] = id.sequence();
      memberWindow.highestSequence = Math.max(memberWindow.highestSequence, id.sequence());
    }
  }

  /**
   * Looks up the results of an applied batch. Blocks on disk I/O.
   *
   * @return one result per command, an empty list if the results were not stored, or an empty
   *     optional if the view has no record of the batch
   */
  public static Optional<List<CommandResult>> results(ReadView view, BatchId id) {
    ByteString row = view.tableGet(SystemTable.BATCH, key(id));
    if (row == null) {
      return Optional.empty();
    }
    ByteBuffer bytes = row.asReadOnlyByteBuffer();
    if (bytes.getLong() != id.incarnation() || bytes.getLong() != id.sequence()) {
      return Optional.empty();
    }
    return Optional.of(bytes.hasRemaining() ? CommandResultCodec.read(bytes) : List.of());
  }

  private static ByteString key(BatchId id) {
    return key(id.memberId(), slot(id));
  }

  private static ByteString key(long member, int slot) {
    byte[] key = new byte[Long.BYTES + Short.BYTES];
    ByteBuffer.wrap(key).putLong(member).putShort((short) slot);
    return UnsafeByteOperations.unsafeWrap(key);
  }

  private static int slot(BatchId id) {
    return (int) Math.floorMod(id.sequence(), (long) WINDOW_SIZE);
  }

  private static final class SequenceWindow {
    final long incarnation;
    final long[] sequences = new long[WINDOW_SIZE];
    long highestSequence = -1;

    SequenceWindow(long incarnation) {
      this.incarnation = incarnation;
      Arrays.fill(sequences, -1);
    }
  }
}
