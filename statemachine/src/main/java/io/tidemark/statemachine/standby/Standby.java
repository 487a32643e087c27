package io.tidemark.statemachine.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.StandbyState;
import io.tidemark.api.logpb.StandbyState.Phase;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.util.EnumSet;
import java.util.Set;

/** Whether a cluster is a standby, and how far it has come. Immutable. */
public record Standby(StandbyState row) {
  /** The state of a cluster that has never been a standby. */
  public static final Standby NONE = new Standby(StandbyState.getDefaultInstance());

  static final ByteString KEY = ByteString.copyFromUtf8("standby");

  private static final Set<KindCase> CHANGE_KEYS_OR_LEASES =
      EnumSet.range(KindCase.PUT, KindCase.EXPIRE_LEASE);
  private static final Set<KindCase> CHANGE_USERS =
      EnumSet.range(KindCase.AUTH_ENABLE, KindCase.ROLE_REVOKE_PERMISSION);

  /** Returns the state of a store. Blocks on disk I/O. */
  public static Standby load(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, KEY);
    try {
      return row == null ? NONE : new Standby(StandbyState.parseFrom(row));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable state of the standby", e);
    }
  }

  /** Returns whether the cluster is a standby, or has been one. */
  public boolean exists() {
    return row.getPhase() != Phase.PHASE_UNSPECIFIED;
  }

  /** Returns whether the cluster is a standby that has not been promoted. */
  public boolean isActive() {
    return row.getPhase() == Phase.FOLLOWING || isLoading();
  }

  /**
   * Returns whether a snapshot is being written, so that the keys are in no state of the source.
   */
  public boolean isLoading() {
    return row.getPhase() == Phase.LOADING;
  }

  public boolean isHalted() {
    return !row.getHaltReason().isEmpty();
  }

  /** Returns the client URLs of the source, for messages. */
  public String source() {
    return row.getSource().getUrls();
  }

  /**
   * Returns whether a view has whole revisions, and may be shown. The view must have been opened
   * before this state was obtained.
   */
  public boolean isComplete(ReadView view) {
    return !exists() || (!isLoading() && view.applied().index() >= row.getLoadedIndex());
  }

  /** Returns the first revision that is not complete in a store at {@code revision}. */
  public long nextRevision(long revision) {
    return isLoading() ? row.getNextRevision() : revision + 1;
  }

  /** Returns whether a kind of command changes what only the source may change now. */
  public boolean rejects(KindCase kind) {
    return isActive() && (CHANGE_KEYS_OR_LEASES.contains(kind) || CHANGE_USERS.contains(kind));
  }
}
