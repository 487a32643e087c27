package io.tidemark.statemachine.cluster;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The contents of the member table, and the rules for changing them. The leader derives the next
 * Raft configuration with the same methods by which every member applies the change. Immutable.
 *
 * <p>See also etcd's {@code RaftCluster} and {@code ValidateConfigurationChange}.
 *
 * @param members in unsigned ID order
 * @param readReplicas the IDs of the learners that are read replicas
 * @param removedIds the IDs of all former members, which can never be reused
 */
public record ClusterMembers(List<Member> members, Set<Long> readReplicas, Set<Long> removedIds) {
  public ClusterMembers {
    members =
        members.stream()
            .sorted(Comparator.comparing(Member::getID, Long::compareUnsigned))
            .toList();
    readReplicas = Collections.unmodifiableSet(new TreeSet<>(readReplicas));
    removedIds = Collections.unmodifiableSet(new TreeSet<>(removedIds));
  }

  /** Reads the member table. Blocks on disk I/O. */
  public static ClusterMembers load(ReadView view) {
    return new ClusterMembers(
        MemberTable.members(view), MemberTable.readReplicas(view), MemberTable.removedIds(view));
  }

  public Optional<Member> find(long id) {
    return members.stream().filter(member -> member.getID() == id).findAny();
  }

  /** Returns why a change is impossible, checked in etcd's order. Ignores its strict flag. */
  public Optional<EtcdError> validate(Command change) {
    InternalRaftRequest m = change.toMessage();
    if (m.hasMemberAdd()) {
      return validateAdd(m.getMemberAdd());
    }
    Member member = find(MemberChanges.memberId(change)).orElse(null);
    if (member == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (m.hasMemberUpdate()) {
      return errorIf(
          isInUse(m.getMemberUpdate().getPeerURLsList(), member.getID()), EtcdError.PEER_URL_EXIST);
    }
    if (m.hasMemberPromote()) {
      return readReplicas.contains(member.getID())
          ? Optional.of(EtcdError.READ_REPLICA_NOT_PROMOTABLE)
          : errorIf(!member.getIsLearner(), EtcdError.MEMBER_NOT_LEARNER);
    }
    boolean lastVoter =
        members.stream().allMatch(other -> other.getIsLearner() || other.equals(member));
    return errorIf(lastVoter, EtcdError.MEMBER_NOT_ENOUGH_STARTED);
  }

  private Optional<EtcdError> validateAdd(AddMemberRequest add) {
    Member member = add.getMember();
    if (removedIds.contains(member.getID())) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (find(member.getID()).isPresent()) {
      return Optional.of(EtcdError.MEMBER_EXIST);
    }
    if (isInUse(member.getPeerURLsList(), member.getID())) {
      return Optional.of(EtcdError.PEER_URL_EXIST);
    }
    long learners = members.stream().filter(Member::getIsLearner).count() - readReplicas.size();
    return errorIf(
        member.getIsLearner() && !add.getReadReplica() && learners >= add.getMaxLearners(),
        EtcdError.TOO_MANY_LEARNERS);
  }

  /** Returns the members after a change that {@link #validate} allows. */
  public ClusterMembers after(Command change) {
    InternalRaftRequest m = change.toMessage();
    long id = MemberChanges.memberId(change);
    List<Member> next = new ArrayList<>(members);
    Set<Long> replicas = new TreeSet<>(readReplicas);
    Set<Long> removed = new TreeSet<>(removedIds);
    next.removeIf(member -> member.getID() == id);
    switch (change.kind()) {
      case MEMBER_ADD -> {
        next.add(m.getMemberAdd().getMember());
        if (m.getMemberAdd().getReadReplica()) {
          replicas.add(id);
        }
      }
      case MEMBER_UPDATE -> {
        Member.Builder member = find(id).orElseThrow().toBuilder().clearPeerURLs();
        next.add(member.addAllPeerURLs(m.getMemberUpdate().getPeerURLsList()).build());
      }
      case MEMBER_PROMOTE ->
          next.add(find(id).orElseThrow().toBuilder().setIsLearner(false).build());
      default -> {
        replicas.remove(id);
        removed.add(id);
      }
    }
    return new ClusterMembers(next, replicas, removed);
  }

  /** Returns whether the members are as a change would leave them. */
  public boolean reflects(Command change) {
    long id = MemberChanges.memberId(change);
    Member member = find(id).orElse(null);
    return switch (change.kind()) {
      case MEMBER_ADD -> member != null;
      case MEMBER_UPDATE ->
          member != null
              && member
                  .getPeerURLsList()
                  .equals(change.toMessage().getMemberUpdate().getPeerURLsList());
      case MEMBER_PROMOTE -> member != null && !member.getIsLearner();
      default -> removedIds.contains(id);
    };
  }

  private boolean isInUse(List<String> peerUrls, long exceptId) {
    return members.stream()
        .filter(member -> member.getID() != exceptId)
        .anyMatch(member -> peerUrls.stream().anyMatch(member.getPeerURLsList()::contains));
  }

  private static Optional<EtcdError> errorIf(boolean condition, EtcdError error) {
    return condition ? Optional.of(error) : Optional.empty();
  }
}
