package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import java.util.List;

/** One step of the model test. */
sealed interface ModelStep {

  /** One log entry. */
  record Entry(List<Command> commands) implements ModelStep {}

  /** Steps without arguments. */
  enum Action implements ModelStep {
    ADVANCE,
    FLUSH,
    REOPEN,
    CRASH,
    AWAIT_COMPACTION,
    CHECKPOINT
  }

  /**
   * The operations of one command, followed by a compaction {@code compactBack} revisions below the
   * current one, unless that is {@code NONE}.
   */
  record Command(List<Op> ops, int compactBack) {
    static final int NONE = -1;
  }

  /** One operation of a command. */
  sealed interface Op {}

  record Put(ByteString key, ByteString value, long lease) implements Op {}

  record Delete(KeyRange range) implements Op {}

  record Read(RangeQuery query) implements Op {}
}
