package io.tidemark.member.membership;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.cluster.ClusterMembers;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The leader's side of a membership change. Compare etcd's {@code configure}.
 *
 * <p>A change is one entry, which changes the member table and the Raft configuration together. It
 * counts in elections from the moment it is in a log, so applying it must not fail. The leader
 * therefore makes every check before it appends the entry, and appends one change at a time.
 *
 * <p>Thread-safe; no method blocks.
 */
public final class MemberChangeHandler {
  /** A negative sequence number exempts an entry from deduplication. */
  private static final BatchId BATCH_ID = new BatchId(0, 0, -1);

  private static final ChangeMembersResponse NOT_APPENDED =
      ChangeMembersResponse.getDefaultInstance();
  private static final ChangeMembersResponse UNKNOWN =
      ChangeMembersResponse.newBuilder().setUnknown(true).build();

  private final RaftMemberConfig config;
  private final MembershipManager membership;
  private final LocalReplica replica;
  private final AppliedIndexTracker appliedIndex;
  private final ReplicatedLog log;
  private final ReplicationGroup group;

  /** How long the leader waits for an entry before the proposer asks again. */
  final long waitNanos;

  public MemberChangeHandler(MemberContext context, MembershipManager membership) {
    this.config = context.config();
    this.membership = membership;
    this.replica = context.replica();
    this.appliedIndex = context.appliedIndex();
    this.log = context.log();
    this.group = log.group();
    this.waitNanos = config.electionTimeout().toNanos();
  }

  /**
   * Makes one attempt at a change as the leader. Its checks see all committed entries, because a
   * follower may already have responded to a client for one that the leader has not applied.
   */
  public CompletableFuture<ChangeMembersResponse> onRequest(ChangeMembersRequest request) {
    return awaitApplied(log.entries().commitIndex(), config.requestTimeout().toNanos())
        .thenCompose(applied ->
            applied && group.isLeaderReady()
                ? validateAndAppend(request)
                : CompletableFuture.completedFuture(NOT_APPENDED));
  }

  private CompletableFuture<ChangeMembersResponse> validateAndAppend(ChangeMembersRequest request) {
    Command command = decode(request.getEntry());
    Command change = command.withUser(AuthInfo.ANONYMOUS);
    long index = appliedIndex.get(); // first, so that the table is at least as new
    ClusterMembers table = membership.table();
    if (request.getRetry() && table.reflects(change)) {
      return CompletableFuture.completedFuture(outcome(change));
    }
    ByteString entry = encode(change);
    Optional<EtcdError> error =
        authorize(command)
            .or(() -> validate(table, change))
            // The entry holds the command in Base64, next to the ID of every member.
            .or(() ->
                entry.size() > RaftLimits.MAX_ENTRY_BYTES / 2
                    ? Optional.of(EtcdError.REQUEST_TOO_LARGE)
                    : Optional.empty());
    if (error.isPresent()) {
      // An earlier attempt that is still in the log would make a rejection untrue.
      return CompletableFuture.completedFuture(
          request.getRetry() && group.hasConfigurationAfter(index)
              ? UNKNOWN
              : ChangeMembersResponse.newBuilder()
                  .setIndex(index)
                  .setErrorId(error.get().id())
                  .build());
    }
    ConfState next = LocalReplica.confState(table.after(change).members());
    OptionalLong appended = group.changeConfiguration(next, entry, index);
    return appended.isEmpty()
        ? CompletableFuture.completedFuture(NOT_APPENDED)
        : awaitApplied(appended.getAsLong(), waitNanos).thenApply(applied -> outcome(change));
  }

  /** The member that received the request may not have applied a change of the users yet. */
  private Optional<EtcdError> authorize(Command command) {
    AuthInfo user = command.user();
    return Optional.ofNullable(
        new PermissionChecker(replica.authStore().state(), user, LeaseKeyLookup.NONE).checkAdmin());
  }

  private Optional<EtcdError> validate(ClusterMembers table, Command change) {
    if (change.toMessage().hasMemberPromote()
        && table.readReplicas().contains(MemberChanges.memberId(change))) {
      return table.validate(change); // however far it lags
    }
    return new ConfChangeValidator(config.memberId(), group, membership::isStable, table.members())
        .check(change)
        .or(() -> table.validate(change));
  }

  private ChangeMembersResponse outcome(Command change) {
    long index = appliedIndex.get();
    ClusterMembers table = membership.table();
    return table.reflects(change)
        ? ChangeMembersResponse.newBuilder().setIndex(index).addAllMembers(table.members()).build()
        : UNKNOWN;
  }

  /** Returns a future with whether this member has applied an index in time. */
  CompletableFuture<Boolean> awaitApplied(long index, long timeoutNanos) {
    CompletableFuture<Boolean> applied = new CompletableFuture<>();
    appliedIndex.whenReached(index, () -> applied.complete(true), timeoutNanos);
    return applied.completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS);
  }

  private static ByteString encode(Command command) {
    return EntryCodec.encode(BATCH_ID, List.of(command.encode()));
  }

  /** Returns the only command of an entry. */
  static Command decode(ByteString entry) {
    List<Command> commands = EntryCodec.decode(entry).commands();
    checkArgument(commands.size() == 1, "a membership change must be alone in its entry");
    return commands.getFirst();
  }
}
