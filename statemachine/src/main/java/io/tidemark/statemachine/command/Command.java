package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.AuthenticatedUser;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChange;
import io.tidemark.statemachine.lease.LeaseCheckpoints;
import io.tidemark.statemachine.lease.LeaseExpiry;

/**
 * A state change proposed by a client or a member, which the Raft log stores as an {@link
 * InternalRaftRequest}.
 *
 * <p>Immutable. A command contains every input needed to apply it, so all members that apply it to
 * the same state get the same result.
 */
public sealed interface Command {

  /** Returns the command as it is stored. */
  InternalRaftRequest.Builder toMessage();

  /** Encodes the command as a field of an entry. */
  default ByteString encode() {
    return EntryCodec.encode(toMessage().build());
  }

  <R> R accept(Visitor<R> visitor);

  interface Visitor<R> {
    R put(Put put);

    R deleteRange(DeleteRange deleteRange);

    R txn(Txn txn);

    R compact(Compact compact);

    R publishMember(PublishMember publish);

    R autoCompact(AutoCompact compact);

    R changeMembers(ChangeMembers change);

    R alarm(Alarm alarm);

    R raiseAlarm(RaiseAlarm alarm);

    R downgrade(Downgrade downgrade);

    R raiseFeatureLevel(RaiseFeatureLevel raise);

    R leaseGrant(LeaseGrant grant);

    R leaseRevoke(LeaseRevoke revoke);

    R checkpointLeases(CheckpointLeases checkpoint);

    R expireLease(ExpireLease expire);

    R auth(Auth auth);

    R authenticated(Authenticated authenticated);
  }

  /** Puts one key. */
  record Put(PutRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setPut(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.put(this);
    }
  }

  /** Deletes the keys in a range. */
  record DeleteRange(DeleteRangeRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setDeleteRange(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.deleteRange(this);
    }
  }

  /** Evaluates the compares, then executes the success or failure operations in one revision. */
  record Txn(TxnRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setTxn(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.txn(this);
    }
  }

  /** Compacts the history below a revision. */
  record Compact(CompactionRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setCompact(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.compact(this);
    }
  }

  /** A compaction proposed by the leader's auto-compactor. Requires no permission. */
  record AutoCompact(CompactionRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setAutoCompact(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.autoCompact(this);
    }
  }

  /**
   * Publishes a member's name and client URLs after it has started.
   *
   * @param member the ID of an existing member, its name and its client URLs; other fields are
   *     ignored
   */
  record PublishMember(Member member) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setPublishMember(member);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.publishMember(this);
    }
  }

  /** Adds, removes, updates or promotes a member. */
  record ChangeMembers(MemberChange change) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return change.toMessage();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.changeMembers(this);
    }
  }

  /** Raises an alarm on a member's own initiative. Requires no permission. */
  record RaiseAlarm(AlarmMember alarm) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setRaiseAlarm(alarm);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.raiseAlarm(this);
    }
  }

  /** Lists, activates or deactivates alarms for a client. */
  record Alarm(AlarmRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setAlarm(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.alarm(this);
    }
  }

  /**
   * Enables or cancels a downgrade, which holds the feature level.
   *
   * @param level the feature level against which the proposing member validated the target version
   */
  record Downgrade(int level, DowngradeInfo info) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setDowngrade(HoldFeatureLevelRequest.newBuilder().setLevel(level).setDowngrade(info));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.downgrade(this);
    }
  }

  /**
   * Raises the feature level, once the leader has found that all members support it. Every release
   * must be able to decode this command, so its encoding never changes.
   *
   * @param release the first release that supports the level, which an older build cannot know
   */
  record RaiseFeatureLevel(int level, String release) implements Command {
    public static RaiseFeatureLevel of(RaiseFeatureLevelRequest request) {
      return new RaiseFeatureLevel(request.getLevel(), request.getRelease());
    }

    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setRaiseFeatureLevel(
              RaiseFeatureLevelRequest.newBuilder().setLevel(level).setRelease(release));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.raiseFeatureLevel(this);
    }
  }

  /**
   * Grants a lease.
   *
   * @param request has the final ID and TTL: the member that received the request has already
   *     assigned an ID and applied the minimum TTL
   */
  record LeaseGrant(LeaseGrantRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setLeaseGrant(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.leaseGrant(this);
    }
  }

  /** Revokes a lease and deletes its keys in one revision. */
  record LeaseRevoke(LeaseRevokeRequest request) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setLeaseRevoke(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.leaseRevoke(this);
    }
  }

  /** Records how much time a new leader gives the leases that have not been renewed for long. */
  record CheckpointLeases(LeaseCheckpoints checkpoints) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      CheckpointLeasesRequest.Builder request =
          CheckpointLeasesRequest.newBuilder().setTerm(checkpoints.term());
      for (LeaseCheckpoints.Checkpoint each : checkpoints.checkpoints()) {
        request
            .addCheckpointsBuilder()
            .setId(each.id())
            .setGrantIndex(each.grantIndex())
            .setMillis(each.millis());
      }
      return InternalRaftRequest.newBuilder().setCheckpointLeases(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.checkpointLeases(this);
    }
  }

  /** Revokes a lease that the leader has found to be expired. */
  record ExpireLease(LeaseExpiry expiry) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setExpireLease(
              ExpireLeaseRequest.newBuilder()
                  .setTerm(expiry.term())
                  .setId(expiry.id())
                  .setGrantIndex(expiry.grantIndex()));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.expireLease(this);
    }
  }

  /** Changes the auth state or issues a token. */
  record Auth(AuthChange change) implements Command {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return change.toMessage();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.auth(this);
    }
  }

  /**
   * Wraps a command with the identity of the client that sent it. Commands from unauthenticated
   * clients are not wrapped.
   *
   * @param authInfo the user and the auth revision at which it was authenticated
   * @param command any command except another {@code Authenticated}
   */
  record Authenticated(AuthInfo authInfo, Command command) implements Command {
    public Authenticated {
      if (command instanceof Authenticated) {
        throw new IllegalArgumentException("authenticated commands must not be nested");
      }
    }

    @Override
    public InternalRaftRequest.Builder toMessage() {
      return command
          .toMessage()
          .setUser(
              AuthenticatedUser.newBuilder()
                  .setName(authInfo.user())
                  .setAuthRevision(authInfo.authRevision()));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.authenticated(this);
    }
  }
}
