package io.tidemark.statemachine.cluster;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.ChangeMemberRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import java.util.List;

/**
 * A membership change. It carries the relevant settings of the member that received the request, so
 * that it does not matter which member is the leader.
 */
public sealed interface MemberChange {
  /** Returns the ID of the member that is changed. */
  long id();

  /** Returns the change as it is stored. */
  InternalRaftRequest.Builder toMessage();

  <R> R accept(Visitor<R> visitor);

  interface Visitor<R> {
    R add(Add add);

    R remove(Remove remove);

    R update(Update update);

    R promote(Promote promote);
  }

  /**
   * Adds a member that has not started yet.
   *
   * @param member has only the ID, peer URLs and learner flag set
   * @param strict whether to reject the change if it could cause quorum loss
   * @param maxLearners the maximum number of learners, including the new member
   * @param readReplica whether the member is a read replica; see {@link #ofReadReplica}
   */
  record Add(Member member, boolean strict, int maxLearners, boolean readReplica)
      implements MemberChange {
    /** Adds a voter or an ordinary learner. */
    public Add(Member member, boolean strict, int maxLearners) {
      this(member, strict, maxLearners, false);
    }

    /**
     * Adds a read replica: a learner that is never promoted. It cannot affect the quorum, so
     * neither the strict check nor the limit on learners applies.
     */
    public static Add ofReadReplica(Member member) {
      return new Add(member.toBuilder().setIsLearner(true).build(), false, 0, true);
    }

    @Override
    public long id() {
      return member.getID();
    }

    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setMemberAdd(
              AddMemberRequest.newBuilder()
                  .setMember(member)
                  .setStrict(strict)
                  .setMaxLearners(maxLearners)
                  .setReadReplica(readReplica));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.add(this);
    }
  }

  /**
   * Removes a member. Its ID can never be reused.
   *
   * @param strict whether to reject the change if it could cause quorum loss
   */
  record Remove(long id, boolean strict) implements MemberChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setMemberRemove(ChangeMemberRequest.newBuilder().setId(id).setStrict(strict));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.remove(this);
    }
  }

  /**
   * Replaces a member's peer URLs.
   *
   * @param peerUrls the complete new list, stored as given
   */
  record Update(long id, List<String> peerUrls) implements MemberChange {
    public Update {
      peerUrls = List.copyOf(peerUrls);
    }

    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setMemberUpdate(Member.newBuilder().setID(id).addAllPeerURLs(peerUrls));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.update(this);
    }
  }

  /**
   * Promotes a learner to a voter.
   *
   * @param strict whether to reject the change if it could cause quorum loss
   */
  record Promote(long id, boolean strict) implements MemberChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setMemberPromote(ChangeMemberRequest.newBuilder().setId(id).setStrict(strict));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.promote(this);
    }
  }
}
