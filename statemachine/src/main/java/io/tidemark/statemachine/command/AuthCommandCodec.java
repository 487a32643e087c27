package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthInfo;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Encodes and decodes the auth commands for {@link CommandCodec}. */
final class AuthCommandCodec implements AuthChange.Visitor<ByteString> {

  private AuthCommandCodec() {}

  static ByteString encode(AuthChange change) {
    return change.accept(new AuthCommandCodec());
  }

  /**
   * Wraps an encoded command with its user's identity: auth revision (8 bytes), user name length
   * (4), user name, command kind (1) and the command's message.
   */
  static ByteString encode(AuthInfo authInfo, ByteString command) {
    byte[] user = authInfo.user().getBytes(StandardCharsets.UTF_8);
    byte kind = command.byteAt(0);
    ByteString message = command.substring(CommandCodec.HEADER_BYTES);
    ByteBuffer header = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + user.length + 1);
    header.putLong(authInfo.authRevision()).putInt(user.length).put(user).put(kind);
    return CommandCodec.encode(
        CommandKind.AUTHENTICATED, UnsafeByteOperations.unsafeWrap(header.array()).concat(message));
  }

  /** Returns the kind of the command that {@link #encode(AuthInfo, ByteString)} has wrapped. */
  static CommandKind innerKind(ByteString wrapped) {
    int offset = CommandCodec.HEADER_BYTES + Long.BYTES;
    int userBytes =
        wrapped.substring(offset, offset + Integer.BYTES).asReadOnlyByteBuffer().getInt();
    return CommandKind.of(wrapped.byteAt(offset + Integer.BYTES + userBytes));
  }

  static AuthChange decodeChange(CommandKind kind, ByteString message)
      throws InvalidProtocolBufferException {
    return switch (kind) {
      case AUTH_ENABLE -> {
        CommandCodec.parse(AuthEnableRequest.parser(), message);
        yield new AuthChange.Enable();
      }
      case AUTH_DISABLE -> {
        CommandCodec.parse(AuthDisableRequest.parser(), message);
        yield new AuthChange.Disable();
      }
      case USER_ADD -> new AuthChange.UserAdd(AuthUserAddRequest.parseFrom(message));
      case USER_DELETE -> new AuthChange.UserDelete(AuthUserDeleteRequest.parseFrom(message));
      case USER_CHANGE_PASSWORD ->
          new AuthChange.UserChangePassword(AuthUserChangePasswordRequest.parseFrom(message));
      case USER_GRANT_ROLE ->
          new AuthChange.UserGrantRole(AuthUserGrantRoleRequest.parseFrom(message));
      case USER_REVOKE_ROLE ->
          new AuthChange.UserRevokeRole(AuthUserRevokeRoleRequest.parseFrom(message));
      case ROLE_ADD -> new AuthChange.RoleAdd(AuthRoleAddRequest.parseFrom(message));
      case ROLE_DELETE -> new AuthChange.RoleDelete(AuthRoleDeleteRequest.parseFrom(message));
      case ROLE_GRANT_PERMISSION ->
          new AuthChange.RoleGrantPermission(AuthRoleGrantPermissionRequest.parseFrom(message));
      case ROLE_REVOKE_PERMISSION ->
          new AuthChange.RoleRevokePermission(AuthRoleRevokePermissionRequest.parseFrom(message));
      case ISSUE_TOKEN -> issueToken(message);
      default -> throw new EntryFormatException("unknown auth command kind " + kind.code());
    };
  }

  static Command decodeAuthenticated(ByteString message) {
    ByteBuffer in = message.asReadOnlyByteBuffer().slice();
    long revision = readRevision(in);
    String user = readString(in, message);
    if (!in.hasRemaining()) {
      throw new EntryFormatException("authenticated command contains no inner command");
    }
    CommandKind kind = CommandKind.of(in.get());
    if (kind == CommandKind.AUTHENTICATED) {
      throw new EntryFormatException("authenticated commands must not be nested");
    }
    return new Command.Authenticated(
        new AuthInfo(user, revision), CommandCodec.decode(kind, message.substring(in.position())));
  }

  private static AuthChange issueToken(ByteString message) {
    ByteBuffer in = message.asReadOnlyByteBuffer().slice();
    long revision = readRevision(in);
    String user = readString(in, message);
    String tokenPrefix = readString(in, message);
    if (in.hasRemaining()) {
      throw new EntryFormatException(in.remaining() + " trailing bytes after a token command");
    }
    return new AuthChange.IssueToken(user, tokenPrefix, revision);
  }

  private static long readRevision(ByteBuffer in) {
    if (in.remaining() < Long.BYTES) {
      throw new EntryFormatException("command is truncated before its auth revision");
    }
    return in.getLong();
  }

  private static String readString(ByteBuffer in, ByteString message) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new EntryFormatException("invalid string length in a command: " + length + " bytes");
    }
    ByteString text = message.substring(in.position(), in.position() + length);
    in.position(in.position() + length);
    return text.toStringUtf8();
  }

  @Override
  public ByteString enable(AuthChange.Enable change) {
    return CommandCodec.encode(CommandKind.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
  }

  @Override
  public ByteString disable(AuthChange.Disable change) {
    return CommandCodec.encode(CommandKind.AUTH_DISABLE, AuthDisableRequest.getDefaultInstance());
  }

  @Override
  public ByteString userAdd(AuthChange.UserAdd change) {
    return CommandCodec.encode(CommandKind.USER_ADD, change.request());
  }

  @Override
  public ByteString userDelete(AuthChange.UserDelete change) {
    return CommandCodec.encode(CommandKind.USER_DELETE, change.request());
  }

  @Override
  public ByteString userChangePassword(AuthChange.UserChangePassword change) {
    return CommandCodec.encode(CommandKind.USER_CHANGE_PASSWORD, change.request());
  }

  @Override
  public ByteString userGrantRole(AuthChange.UserGrantRole change) {
    return CommandCodec.encode(CommandKind.USER_GRANT_ROLE, change.request());
  }

  @Override
  public ByteString userRevokeRole(AuthChange.UserRevokeRole change) {
    return CommandCodec.encode(CommandKind.USER_REVOKE_ROLE, change.request());
  }

  @Override
  public ByteString roleAdd(AuthChange.RoleAdd change) {
    return CommandCodec.encode(CommandKind.ROLE_ADD, change.request());
  }

  @Override
  public ByteString roleDelete(AuthChange.RoleDelete change) {
    return CommandCodec.encode(CommandKind.ROLE_DELETE, change.request());
  }

  @Override
  public ByteString roleGrantPermission(AuthChange.RoleGrantPermission change) {
    return CommandCodec.encode(CommandKind.ROLE_GRANT_PERMISSION, change.request());
  }

  @Override
  public ByteString roleRevokePermission(AuthChange.RoleRevokePermission change) {
    return CommandCodec.encode(CommandKind.ROLE_REVOKE_PERMISSION, change.request());
  }

  @Override
  public ByteString issueToken(AuthChange.IssueToken change) {
    byte[] user = change.user().getBytes(StandardCharsets.UTF_8);
    byte[] tokenPrefix = change.tokenPrefix().getBytes(StandardCharsets.UTF_8);
    ByteBuffer out =
        ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + user.length + tokenPrefix.length);
    out.putLong(change.authRevision());
    out.putInt(user.length).put(user).putInt(tokenPrefix.length).put(tokenPrefix);
    return CommandCodec.encode(
        CommandKind.ISSUE_TOKEN, UnsafeByteOperations.unsafeWrap(out.array()));
  }
}
