package io.tidemark.statemachine.command;

import org.jspecify.annotations.Nullable;

/**
 * The kinds of commands in the Raft log; see {@code docs/internals/format.md}.
 *
 * <p>The codes are part of the log format and must never be changed or reused. A new kind needs a
 * new feature level.
 */
public enum CommandKind {
  PUT(1),
  DELETE_RANGE(2),
  TXN(3),
  COMPACT(4),
  PUBLISH_MEMBER(5),
  ALARM(6),
  RAISE_ALARM(7),
  DOWNGRADE(8),
  MEMBER_ADD(9),
  MEMBER_REMOVE(10),
  MEMBER_UPDATE(11),
  MEMBER_PROMOTE(12),
  AUTO_COMPACT(13),
  RAISE_FEATURE_LEVEL(14),
  READ_REPLICA_ADD(15),
  LEASE_GRANT(16),
  LEASE_REVOKE(17),
  CHECKPOINT_LEASES(18),
  EXPIRE_LEASE(19),
  AUTHENTICATED(32),
  AUTH_ENABLE(33),
  AUTH_DISABLE(34),
  USER_ADD(35),
  USER_DELETE(36),
  USER_CHANGE_PASSWORD(37),
  USER_GRANT_ROLE(38),
  USER_REVOKE_ROLE(39),
  ROLE_ADD(40),
  ROLE_DELETE(41),
  ROLE_GRANT_PERMISSION(42),
  ROLE_REVOKE_PERMISSION(43),
  ISSUE_TOKEN(44);

  private static final @Nullable CommandKind[] BY_CODE = new CommandKind[256];

  static {
    for (CommandKind kind : values()) {
      BY_CODE[kind.code] = kind;
    }
  }

  private final byte code;

  CommandKind(int code) {
    this.code = (byte) code;
  }

  /** Returns the first byte of an encoded command of this kind. */
  public byte code() {
    return code;
  }

  /**
   * Returns the kind with a code.
   *
   * @throws EntryFormatException if this build knows no such kind
   */
  public static CommandKind of(byte code) {
    CommandKind kind = BY_CODE[Byte.toUnsignedInt(code)];
    if (kind == null) {
      throw new EntryFormatException("unknown command kind " + Byte.toUnsignedInt(code));
    }
    return kind;
  }
}
