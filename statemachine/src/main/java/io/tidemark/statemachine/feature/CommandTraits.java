package io.tidemark.statemachine.feature;

import com.google.common.collect.Maps;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * What a kind of command is. Feature levels, alarms and standbys all decide by this one table.
 *
 * @param level the first feature level that has the kind
 * @param subject what a command of the kind may change
 * @param growth whether it adds keys or leases, which the NOSPACE alarm forbids
 */
public record CommandTraits(int level, Subject subject, Growth growth) {
  /** A part of the replicated state. */
  public enum Subject {
    /** Keys, their history, and the leases to which they are attached. */
    KEYS,
    /** The recorded remaining times of leases. */
    LEASE_TIMES,
    /** Users, roles, and whether they are checked. */
    USERS,
    /** Whatever a standby copies from its source. */
    COPY,
    /** What a standby has for itself: members, alarms, quotas, tokens and the feature level. */
    CLUSTER
  }

  /** Whether a command makes the store larger. */
  public enum Growth {
    NEVER,
    IF_IT_PUTS,
    ALWAYS
  }

  private static final Map<KindCase, CommandTraits> TABLE =
      Maps.immutableEnumMap(Maps.toMap(List.of(KindCase.values()), CommandTraits::define));

  /** Returns the traits of a kind. */
  public static CommandTraits of(KindCase kind) {
    return Objects.requireNonNull(TABLE.get(kind));
  }

  /** Returns the kinds that may be proposed at a feature level. */
  static Set<KindCase> kindsAt(int level) {
    return Maps.filterValues(TABLE, traits -> traits.level <= level).keySet();
  }

  private static CommandTraits define(KindCase kind) {
    return switch (kind) {
      case PUT, LEASE_GRANT -> new CommandTraits(1, Subject.KEYS, Growth.ALWAYS);
      case TXN -> new CommandTraits(1, Subject.KEYS, Growth.IF_IT_PUTS);
      case DELETE_RANGE, COMPACT, AUTO_COMPACT, LEASE_REVOKE, EXPIRE_LEASE ->
          new CommandTraits(1, Subject.KEYS, Growth.NEVER);
      case CHECKPOINT_LEASES -> new CommandTraits(1, Subject.LEASE_TIMES, Growth.NEVER);
      case AUTH_ENABLE,
          AUTH_DISABLE,
          USER_ADD,
          USER_CHANGE_PASSWORD,
          USER_DELETE,
          USER_GRANT_ROLE,
          USER_REVOKE_ROLE,
          ROLE_ADD,
          ROLE_DELETE,
          ROLE_GRANT_PERMISSION,
          ROLE_REVOKE_PERMISSION ->
          new CommandTraits(1, Subject.USERS, Growth.NEVER);
      case ALARM,
          RAISE_ALARM,
          DOWNGRADE,
          RAISE_FEATURE_LEVEL,
          PUBLISH_MEMBER,
          MEMBER_ADD,
          MEMBER_REMOVE,
          MEMBER_UPDATE,
          MEMBER_PROMOTE,
          ISSUE_TOKEN ->
          new CommandTraits(1, Subject.CLUSTER, Growth.NEVER);
      case SET_QUOTA, DELETE_QUOTA, COUNT_QUOTAS ->
          new CommandTraits(2, Subject.CLUSTER, Growth.NEVER);
      // The source has admitted these writes, so no quota may stop them.
      case STANDBY -> new CommandTraits(2, Subject.COPY, Growth.NEVER);
      case KIND_NOT_SET -> new CommandTraits(Integer.MAX_VALUE, Subject.CLUSTER, Growth.NEVER);
    };
  }
}
