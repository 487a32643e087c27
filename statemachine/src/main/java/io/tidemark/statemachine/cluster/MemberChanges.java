package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.ChangeMemberRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.statemachine.command.Command;
import java.util.List;

/**
 * Builds and reads the commands that change the membership. Each carries the relevant settings of
 * the member that received the request, so that it does not matter which member is the leader. A
 * <em>strict</em> change is rejected if it could cause the loss of the quorum. Stateless.
 */
public final class MemberChanges {
  private MemberChanges() {}

  /**
   * Adds a voter or an ordinary learner that has not started yet.
   *
   * @param member has only the ID, peer URLs and learner flag set
   * @param maxLearners the maximum number of learners, including the new member
   */
  public static Command add(Member member, boolean strict, int maxLearners) {
    return Command.of(m ->
        m.setMemberAdd(
            AddMemberRequest.newBuilder()
                .setMember(member)
                .setStrict(strict)
                .setMaxLearners(maxLearners)));
  }

  /**
   * Adds a read replica: a learner that is never promoted. It cannot affect the quorum, so neither
   * the strict check nor the limit on learners applies.
   */
  public static Command addReadReplica(Member member) {
    return Command.of(m ->
        m.setMemberAdd(
            AddMemberRequest.newBuilder()
                .setMember(member.toBuilder().setIsLearner(true))
                .setReadReplica(true)));
  }

  /** Removes a member. Its ID can never be reused. */
  public static Command remove(long id, boolean strict) {
    return Command.of(
        m -> m.setMemberRemove(ChangeMemberRequest.newBuilder().setId(id).setStrict(strict)));
  }

  /** Replaces a member's peer URLs, which are stored as given. */
  public static Command update(long id, List<String> peerUrls) {
    return Command.of(
        m -> m.setMemberUpdate(Member.newBuilder().setID(id).addAllPeerURLs(peerUrls)));
  }

  /** Promotes a learner to a voter. */
  public static Command promote(long id, boolean strict) {
    return Command.of(
        m -> m.setMemberPromote(ChangeMemberRequest.newBuilder().setId(id).setStrict(strict)));
  }

  /** Returns whether a command adds, removes, updates or promotes a member. */
  public static boolean isChange(Command command) {
    return switch (command.kind()) {
      case MEMBER_ADD, MEMBER_REMOVE, MEMBER_UPDATE, MEMBER_PROMOTE -> true;
      default -> false;
    };
  }

  /**
   * Returns the ID of the member that is changed.
   *
   * @throws IllegalArgumentException if the command is not a membership change
   */
  public static long memberId(Command change) {
    InternalRaftRequest m = change.toMessage();
    return switch (change.kind()) {
      case MEMBER_ADD -> m.getMemberAdd().getMember().getID();
      case MEMBER_REMOVE -> m.getMemberRemove().getId();
      case MEMBER_UPDATE -> m.getMemberUpdate().getID();
      case MEMBER_PROMOTE -> m.getMemberPromote().getId();
      default -> throw new IllegalArgumentException("not a membership change: " + change);
    };
  }

  /** Returns whether a command removes the given member. */
  public static boolean removes(Command command, long id) {
    return command.toMessage().hasMemberRemove() && memberId(command) == id;
  }

  /**
   * Serializes the Cluster service's response to a change, without the header, which carries no
   * revision for this service.
   *
   * @param members all members after the change
   */
  public static ByteString response(Command change, List<Member> members) {
    // The responses to an update and a promotion have the same fields as that to a removal.
    return change.toMessage().hasMemberAdd()
        ? MemberAddResponse.newBuilder()
            .setMember(change.toMessage().getMemberAdd().getMember())
            .addAllMembers(members)
            .build()
            .toByteString()
        : MemberRemoveResponse.newBuilder().addAllMembers(members).build().toByteString();
  }
}
