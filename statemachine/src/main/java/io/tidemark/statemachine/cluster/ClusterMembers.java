package io.tidemark.statemachine.cluster;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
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
  public Optional<EtcdError> validate(MemberChange change) {
    if (change instanceof MemberChange.Add add) {
      return validateAdd(add);
    }
    Member member = find(change.id()).orElse(null);
    if (member == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (change instanceof MemberChange.Update update) {
      return errorIf(isInUse(update.peerUrls(), update.id()), EtcdError.PEER_URL_EXIST);
    }
    if (change instanceof MemberChange.Promote) {
      return readReplicas.contains(member.getID())
          ? Optional.of(EtcdError.READ_REPLICA_NOT_PROMOTABLE)
          : errorIf(!member.getIsLearner(), EtcdError.MEMBER_NOT_LEARNER);
    }
    boolean lastVoter =
        members.stream().allMatch(other -> other.getIsLearner() || other.equals(member));
    return errorIf(lastVoter, EtcdError.MEMBER_NOT_ENOUGH_STARTED);
  }

  private Optional<EtcdError> validateAdd(MemberChange.Add add) {
    if (removedIds.contains(add.id())) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (find(add.id()).isPresent()) {
      return Optional.of(EtcdError.MEMBER_EXIST);
    }
    if (isInUse(add.member().getPeerURLsList(), add.id())) {
      return Optional.of(EtcdError.PEER_URL_EXIST);
    }
    long learners = members.stream().filter(Member::getIsLearner).count() - readReplicas.size();
    return errorIf(
        add.member().getIsLearner() && !add.readReplica() && learners >= add.maxLearners(),
        EtcdError.TOO_MANY_LEARNERS);
  }

  /** Returns the members after a change that {@link #validate} allows. */
  public ClusterMembers after(MemberChange change) {
    long id = change.id();
    List<Member> next = new ArrayList<>(members);
    Set<Long> replicas = new TreeSet<>(readReplicas);
    Set<Long> removed = new TreeSet<>(removedIds);
    next.removeIf(member -> member.getID() == id);
    if (change instanceof MemberChange.Add add) {
      next.add(add.member());
      if (add.readReplica()) {
        replicas.add(id);
      }
    } else if (change instanceof MemberChange.Update update) {
      Member.Builder member = find(id).orElseThrow().toBuilder();
      next.add(member.clearPeerURLs().addAllPeerURLs(update.peerUrls()).build());
    } else if (change instanceof MemberChange.Promote) {
      next.add(find(id).orElseThrow().toBuilder().setIsLearner(false).build());
    } else {
      replicas.remove(id);
      removed.add(id);
    }
    return new ClusterMembers(next, replicas, removed);
  }

  /** Returns whether the members are as a change would leave them. */
  public boolean reflects(MemberChange change) {
    Member member = find(change.id()).orElse(null);
    if (member == null || change instanceof MemberChange.Remove) {
      return change instanceof MemberChange.Remove && removedIds.contains(change.id());
    }
    if (change instanceof MemberChange.Update update) {
      return member.getPeerURLsList().equals(update.peerUrls());
    }
    return change instanceof MemberChange.Add || !member.getIsLearner();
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
