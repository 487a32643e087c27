package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which batches were applied lately, and what became of their commands: so a batch whose fate is in
 * doubt may be sent again without being applied twice.
 *
 * <p>For each member the last {@value #WINDOW_SIZE} sequences of its newest run are told apart;
 * anything older counts as outdated and is not applied. A proposer must therefore never have
 * sequences that far apart on their way. A row of the BATCH table holds one sequence, at the place
 * it takes modulo the size, and travels in snapshots. A removed member's rows are dropped, and
 * whatever of it still turns up counts as outdated. Thread: apply; {@link #results} any thread.
 */
public final class ProposalDeduplicator {
  /** How many sequences of a run are remembered. */
  public static final int WINDOW_SIZE = 64;

  /** Outcomes larger than this are forgotten, and only the fact remains. */
  static final int MAX_RESULT_BYTES = 64 << 10;

  private static final int ROW_HEADER_BYTES = 2 * Long.BYTES;

  /** What to do with a batch. */
  enum Status {
    /** Never seen: apply it. */
    NEW,
    /** Applied before. */
    APPLIED,
    /** Of an earlier run or a removed member, or too far behind to be told from an applied one. */
    OUTDATED
  }

  private final Map<Long, SequenceWindow> windows = new HashMap<>();
  private final Set<Long> removedMembers = new HashSet<>();

  private ProposalDeduplicator() {}

  /** What the store remembers. Blocks on the disk. */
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

  /** Has the entry keep what became of its batch. */
  static void persist(WriteTxn txn, BatchId id, List<CommandResult> results) {
    if (id.sequence() < 0) {
      return;
    }
    int size = CommandResultCodec.size(results);
    boolean resultsFit = size <= MAX_RESULT_BYTES;
    ByteBuffer row = ByteBuffer.allocate(ROW_HEADER_BYTES + (resultsFit ? size : 0));
    row.putLong(id.incarnation()).putLong(id.sequence());
    if (resultsFit) {
      CommandResultCodec.write(results, row);
    }
    txn.tablePut(SystemTable.BATCH, key(id), UnsafeByteOperations.unsafeWrap(row.array()));
  }

  /** Has the entry drop what is kept of a member. */
  static void deleteMemberRows(WriteTxn txn, long member) {
    for (int slot = 0; slot < WINDOW_SIZE; slot++) {
      txn.tableDelete(SystemTable.BATCH, key(member, slot));
    }
  }

  /** From now on nothing of this member is applied. */
  void markRemoved(long member) {
    windows.remove(member);
    removedMembers.add(member);
  }

  /** Takes note of a batch that was applied. An older run's is passed over. */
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
   * What became of a batch's commands, if the view remembers that it was applied: one outcome for
   * each command, or none at all if they were too large to keep. Blocks on the disk.
   */
  public static Optional<List<CommandResult>> results(ReadView view, BatchId id) {
    return decodeRow(view.tableGet(SystemTable.BATCH, key(id)), id);
  }

  private static Optional<List<CommandResult>> decodeRow(@Nullable ByteString row, BatchId id) {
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
    byte[] key = new byte[Long.BYTES + 1];
    ByteBuffer.wrap(key).putLong(member).put((byte) slot);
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
