package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import java.util.List;

/** One step of the model test. */
sealed interface ModelStep {
  <R> R accept(Visitor<R> visitor);

  interface Visitor<R> {
    R entry(Entry step);

    R advance();

    R flush();

    R reopen();

    R crash();

    R awaitCompaction();

    R checkpoint();
  }

  /** One log entry. */
  record Entry(List<Command> commands) implements ModelStep {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.entry(this);
    }
  }

  /** Steps without arguments. */
  enum Action implements ModelStep {
    ADVANCE,
    FLUSH,
    REOPEN,
    CRASH,
    AWAIT_COMPACTION,
    CHECKPOINT;

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return switch (this) {
        case ADVANCE -> visitor.advance();
        case FLUSH -> visitor.flush();
        case REOPEN -> visitor.reopen();
        case CRASH -> visitor.crash();
        case AWAIT_COMPACTION -> visitor.awaitCompaction();
        case CHECKPOINT -> visitor.checkpoint();
      };
    }
  }

  /**
   * The operations of one command, followed by a compaction {@code compactBack} revisions below the
   * current one, unless that is {@code NONE}.
   */
  record Command(List<Op> ops, int compactBack) {
    static final int NONE = -1;
  }

  /** One operation of a command. */
  sealed interface Op {
    <R> R accept(OpVisitor<R> visitor);
  }

  interface OpVisitor<R> {
    R put(Put op);

    R delete(Delete op);

    R read(Read op);
  }

  record Put(ByteString key, ByteString value, long lease) implements Op {
    @Override
    public <R> R accept(OpVisitor<R> visitor) {
      return visitor.put(this);
    }
  }

  record Delete(KeyRange range) implements Op {
    @Override
    public <R> R accept(OpVisitor<R> visitor) {
      return visitor.delete(this);
    }
  }

  record Read(RangeQuery query) implements Op {
    @Override
    public <R> R accept(OpVisitor<R> visitor) {
      return visitor.read(this);
    }
  }
}
