package io.tidemark.statemachine.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyState;
import io.tidemark.api.logpb.StandbyState.Phase;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The rows of a standby in the META table. Stateless; methods block on disk I/O. */
final class StandbySchema {
  private static final ByteString STATE = ByteString.copyFromUtf8("standby");
  private static final ByteString QUOTAS = ByteString.copyFromUtf8("standby_quotas");

  private StandbySchema() {}

  static Standby read(ReadView view) {
    return decode(parse(StandbyState.parser(), view.tableGet(SystemTable.META, STATE)));
  }

  /** Stores a state, and returns it as a restart would read it. */
  static Standby write(WriteTxn txn, Standby.Copy state) {
    StandbyState row = encode(state).build();
    txn.tablePut(SystemTable.META, STATE, row.toByteString());
    return decode(row);
  }

  static StandbyCommand.Quotas readQuotas(ReadView view) {
    return parse(StandbyCommand.Quotas.parser(), view.tableGet(SystemTable.META, QUOTAS));
  }

  /** Stores the quotas of the source, and returns the previous list. */
  static StandbyCommand.Quotas swapQuotas(WriteTxn txn, StandbyCommand.Quotas quotas) {
    ByteString previous = txn.tableGet(SystemTable.META, QUOTAS);
    txn.tablePut(SystemTable.META, QUOTAS, quotas.toByteString());
    return parse(StandbyCommand.Quotas.parser(), previous);
  }

  private static <T> T parse(Parser<T> parser, @Nullable ByteString row) {
    try {
      return parser.parseFrom(Objects.requireNonNullElse(row, ByteString.EMPTY));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable state of the standby", e);
    }
  }

  private static Standby decode(StandbyState row) {
    Standby.Progress progress =
        new Standby.Progress(
            row.getSource(),
            row.getSequence(),
            row.getLoadedIndex(),
            row.getAttempt(),
            row.getPromoting(),
            row.getForeignFence());
    Standby.LoadPosition load =
        new Standby.LoadPosition(
            row.getCompleteRevision(),
            row.getNextRevision(),
            row.getNextSub(),
            row.getNextSourceSub());
    String reason = row.getHaltReason();
    return switch (row.getPhase()) {
      case PHASE_UNSPECIFIED -> Standby.NONE;
      case LOADING ->
          reason.isEmpty()
              ? new Standby.Loading(progress, load)
              : new Standby.Halted(progress, reason, load);
      case FOLLOWING ->
          reason.isEmpty()
              ? new Standby.Following(progress)
              : new Standby.Halted(progress, reason, null);
      case PROMOTED -> new Standby.Promoted(progress, row.getPromotion());
      case UNRECOGNIZED -> throw new IllegalStateException("unknown phase of the standby");
    };
  }

  private static StandbyState.Builder encode(Standby.Copy state) {
    Standby.Progress progress = state.progress();
    StandbyState.Builder row =
        StandbyState.newBuilder()
            .setPhase(Phase.FOLLOWING)
            .setSource(progress.source())
            .setSequence(progress.sequence())
            .setLoadedIndex(progress.loadedIndex())
            .setAttempt(progress.attempt())
            .setPromoting(progress.promoting())
            .setForeignFence(progress.foreignFence());
    Standby.LoadPosition load = state.load();
    if (load != null) {
      row.setPhase(Phase.LOADING)
          .setCompleteRevision(load.completeRevision())
          .setNextRevision(load.revision())
          .setNextSub(load.sub())
          .setNextSourceSub(load.sourceSub());
    }
    return switch (state) {
      case Standby.Loading _, Standby.Following _ -> row;
      case Standby.Halted halted -> row.setHaltReason(halted.reason());
      case Standby.Promoted(var _, PromotionRecord promotion) ->
          (promotion.getIndex() == 0 ? row : row.setPromotion(promotion)).setPhase(Phase.PROMOTED);
    };
  }
}
