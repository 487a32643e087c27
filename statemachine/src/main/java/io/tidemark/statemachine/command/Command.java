package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.AuthenticatedUser;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.LogEntry;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.request.RequestSummary;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A state change proposed by a client or a member. {@code log.proto} defines the kinds, and code
 * that handles them switches on {@link #kind}.
 *
 * <p>Immutable. A command contains every input needed to apply it, so all members that apply it to
 * the same state get the same result.
 */
public final class Command {
  private final InternalRaftRequest message;

  Command(InternalRaftRequest message) {
    this.message = message;
  }

  /** Creates a command of any kind: {@code Command.of(m -> m.setCompact(request))}. */
  public static Command of(UnaryOperator<InternalRaftRequest.Builder> setKind) {
    return new Command(setKind.apply(InternalRaftRequest.newBuilder()).build());
  }

  public static Command put(PutRequest request) {
    return of(m -> m.setPut(request));
  }

  public static Command deleteRange(DeleteRangeRequest request) {
    return of(m -> m.setDeleteRange(request));
  }

  public static Command txn(TxnRequest request) {
    return of(m -> m.setTxn(request));
  }

  /** Returns the command as the Raft log stores it. */
  public InternalRaftRequest toMessage() {
    return message;
  }

  public KindCase kind() {
    return message.getKindCase();
  }

  /** Returns the client that sent the command, which is anonymous if it was not authenticated. */
  public AuthInfo user() {
    return message.hasUser()
        ? new AuthInfo(message.getUser().getName(), message.getUser().getAuthRevision())
        : AuthInfo.ANONYMOUS;
  }

  /** Returns the same command from another user, whose permissions are checked on apply. */
  public Command withUser(AuthInfo user) {
    if (user.equals(AuthInfo.ANONYMOUS)) {
      return message.hasUser() ? new Command(message.toBuilder().clearUser().build()) : this;
    }
    AuthenticatedUser.Builder stored =
        AuthenticatedUser.newBuilder().setName(user.user()).setAuthRevision(user.authRevision());
    return new Command(message.toBuilder().setUser(stored).build());
  }

  /** Encodes the command as a field of an entry. The result shares the command's large values. */
  public ByteString encode() {
    return MessageEncoder.field(LogEntry.COMMANDS_FIELD_NUMBER, MessageEncoder.encode(message));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Command command && message.equals(command.message);
  }

  @Override
  public int hashCode() {
    return message.hashCode();
  }

  /** Omits values and the details of auth commands, which may be secret. */
  @Override
  public String toString() {
    return switch (kind()) {
      case PUT -> "put " + RequestSummary.of(message.getPut());
      case DELETE_RANGE -> "delete " + RequestSummary.of(message.getDeleteRange());
      case TXN -> "txn " + RequestSummary.of(message.getTxn());
      case COMPACT -> "compaction " + RequestSummary.of(message.getCompact());
      case AUTO_COMPACT -> "automatic compaction " + RequestSummary.of(message.getAutoCompact());
      case LEASE_GRANT -> "lease grant " + RequestSummary.of(message.getLeaseGrant());
      case LEASE_REVOKE -> "lease revoke " + RequestSummary.of(message.getLeaseRevoke());
      default -> kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    };
  }
}
