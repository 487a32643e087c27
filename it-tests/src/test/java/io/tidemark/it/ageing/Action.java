package io.tidemark.it.ageing;

import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import java.util.Optional;
import java.util.function.ObjLongConsumer;

/** Something that a cluster sees again and again, and that leaves its live data as it was. */
enum Action {
  COMPACTION(3_000, 100_000, 1, ClientActions::compact),
  KEY(6_000, 10_000_000, 32, ClientActions::createAndDeleteKey),
  LEASE(3_000, 10_000_000, 64, ClientActions::grantAndRevokeLease),
  LEASE_EXPIRY(1_500, 1_000_000, 32, ClientActions::abandonLease),
  STREAM(600, 300_000, 8, ClientActions::useStreams),
  USER(150, 30_000, 1, ClientActions::addAndDeleteUser),
  EVERY_RPC(15, 10_000, 1, ClientActions::callEveryRpc),
  BACKUP(30, 10_000, 1, ClientActions::saveSnapshot),
  CONNECTION(750, 300_000, 8, ClientActions::connectFromNewAddress),
  MAINTENANCE(30, 10_000, 1, ClusterActions::raiseAlarmAndHoldLevel),
  ELECTION(30, 10_000, 1, ClusterActions::moveLeader), // so that the next ones meet former leaders
  LEARNER(60, 10_000, 1, ClusterActions::addAndRemoveLearner),
  VOTER(3, 365, 1, ClusterActions::joinPromoteAndRemove),
  SNAPSHOT_INSTALL(3, 365, 1, ClusterActions::installSnapshot),
  RESTART(3, 1_000, 1, ClusterActions::restart);

  final int fewTimes;
  final int timesPerYear;
  final int clients;

  /** Performs the action with a number that no other call has. */
  @SuppressWarnings("ImmutableEnumChecker") // a reference to a static method
  final ObjLongConsumer<AgeingCluster> body;

  Action(int fewTimes, int timesPerYear, int clients, ObjLongConsumer<AgeingCluster> body) {
    this.fewTimes = fewTimes;
    this.timesPerYear = timesPerYear;
    this.clients = clients;
    this.body = body;
  }

  /** Returns the action that repeats a command. A new kind does not compile until it has one. */
  static Optional<Action> repeating(KindCase kind) {
    return Optional.ofNullable(
        switch (kind) {
          case PUT, DELETE_RANGE, TXN, AUTO_COMPACT -> KEY;
          case COMPACT -> COMPACTION;
          case LEASE_GRANT, LEASE_REVOKE -> LEASE;
          case EXPIRE_LEASE -> LEASE_EXPIRY;
          case CHECKPOINT_LEASES ->
              ELECTION; // a new leader checkpoints a lease that is not renewed
          case ALARM, RAISE_ALARM, DOWNGRADE, AUTH_ENABLE, AUTH_DISABLE -> MAINTENANCE;
          case MEMBER_ADD, MEMBER_UPDATE, MEMBER_REMOVE -> LEARNER;
          case MEMBER_PROMOTE, PUBLISH_MEMBER -> VOTER;
          case USER_ADD, USER_DELETE, USER_CHANGE_PASSWORD, ISSUE_TOKEN -> USER;
          case USER_GRANT_ROLE, USER_REVOKE_ROLE, ROLE_ADD, ROLE_DELETE -> USER;
          case ROLE_GRANT_PERMISSION, ROLE_REVOKE_PERMISSION -> USER;
          case SET_QUOTA, DELETE_QUOTA, COUNT_QUOTAS -> USER;
          case RAISE_FEATURE_LEVEL -> null; // once for each release
          case STANDBY -> null; // only before the promotion
          case KIND_NOT_SET -> null;
        });
  }

  /**
   * Only without authentication do the metrics name the hosts of clients, and restarts need none.
   */
  boolean isAuthenticated() {
    return this != CONNECTION && this != RESTART;
  }
}
