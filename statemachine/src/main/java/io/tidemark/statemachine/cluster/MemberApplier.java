package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the membership changes of one log entry. Each visitor method returns an error, checked in
 * etcd's order, or empty on success.
 *
 * <p>Conditions that only the leader can evaluate, such as peer connectivity and learner progress,
 * are checked before the change is proposed. Confined to the apply thread.
 *
 * <p>See also etcd's {@code ValidateConfigurationChange} and {@code applyConfChange}.
 */
public final class MemberApplier implements MemberChange.Visitor<Optional<EtcdError>> {
  private final WriteTxn txn;
  private final Set<Long> removedIds = new LinkedHashSet<>();
  private boolean changed;

  public MemberApplier(WriteTxn txn) {
    this.txn = txn;
  }

  /** Returns the members after the changes applied so far, in unsigned ID order. */
  public List<Member> members() {
    List<Member> members = new ArrayList<>();
    txn.tableScan(SystemTable.MEMBER, (id, row) -> members.add(MemberTable.decodeMember(row)));
    return members;
  }

  /** Returns whether this entry has changed the member table. */
  public boolean hasChanges() {
    return changed;
  }

  /** Returns the IDs of the members that this entry has removed. */
  public Set<Long> removedIds() {
    return removedIds;
  }

  /** Stores the name and client URLs that a member publishes at startup. */
  public Optional<EtcdError> publish(Member member) {
    Member existing = find(member.getID());
    if (existing == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    Member published =
        existing.toBuilder()
            .setName(member.getName())
            .clearClientURLs()
            .addAllClientURLs(member.getClientURLsList())
            .build();
    if (!published.equals(existing)) {
      write(published);
    } // Otherwise the member only restarted, which must not be reported as a membership change.
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> add(MemberChange.Add add) {
    List<Member> members = members();
    Optional<EtcdError> quorumError = new StrictReconfigCheck(members).add(add);
    if (quorumError.isPresent()) {
      return quorumError;
    }
    Member newMember = add.member();
    if (wasRemoved(newMember.getID())) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (find(newMember.getID()) != null) {
      return Optional.of(EtcdError.MEMBER_EXIST);
    }
    if (isPeerUrlInUse(newMember.getPeerURLsList(), newMember.getID(), members)) {
      return Optional.of(EtcdError.PEER_URL_EXIST);
    }
    List<Long> readReplicas = readReplicas();
    long learners = members.stream().filter(Member::getIsLearner).count() - readReplicas.size();
    if (add.readReplica()) {
      readReplicas.add(newMember.getID());
      writeReadReplicas(readReplicas);
    } else if (newMember.getIsLearner() && learners + 1 > add.maxLearners()) {
      return Optional.of(EtcdError.TOO_MANY_LEARNERS);
    }
    write(newMember);
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> remove(MemberChange.Remove remove) {
    Optional<EtcdError> quorumError = new StrictReconfigCheck(members()).remove(remove);
    if (quorumError.isPresent()) {
      return quorumError;
    }
    if (find(remove.id()) == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    markRemoved(remove.id());
    return Optional.empty();
  }

  /**
   * Removes all other members and makes {@code self} a voter, without any quorum check.
   *
   * @param self the ID and peer URLs to store if the member is not in the table yet
   */
  public void removeAllExcept(Member self) {
    for (Member member : members()) {
      if (member.getID() != self.getID()) {
        markRemoved(member.getID());
      }
    }
    unmarkReadReplica(self.getID());
    Member existing = find(self.getID());
    write((existing == null ? self : existing).toBuilder().setIsLearner(false).build());
  }

  private void markRemoved(long id) {
    ByteString key = MemberTable.encodeId(id);
    txn.tableDelete(SystemTable.MEMBER, key);
    txn.tablePut(SystemTable.REMOVED_MEMBER, key, ByteString.EMPTY);
    unmarkReadReplica(id);
    removedIds.add(id);
    changed = true;
  }

  private List<Long> readReplicas() {
    return MemberTable.decodeIds(txn.tableGet(SystemTable.META, MemberTable.READ_REPLICAS_KEY));
  }

  private void unmarkReadReplica(long id) {
    List<Long> ids = readReplicas();
    if (ids.removeIf(other -> other == id)) {
      writeReadReplicas(ids);
    }
  }

  private void writeReadReplicas(List<Long> ids) {
    if (ids.isEmpty()) {
      txn.tableDelete(SystemTable.META, MemberTable.READ_REPLICAS_KEY);
    } else {
      ByteString row = ByteString.copyFrom(ids.stream().map(MemberTable::encodeId).toList());
      txn.tablePut(SystemTable.META, MemberTable.READ_REPLICAS_KEY, row);
    }
  }

  @Override
  public Optional<EtcdError> update(MemberChange.Update update) {
    Member existing = find(update.id());
    if (existing == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (isPeerUrlInUse(update.peerUrls(), update.id(), members())) {
      return Optional.of(EtcdError.PEER_URL_EXIST);
    }
    write(existing.toBuilder().clearPeerURLs().addAllPeerURLs(update.peerUrls()).build());
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> promote(MemberChange.Promote promote) {
    if (readReplicas().contains(promote.id())) {
      return Optional.of(EtcdError.READ_REPLICA_NOT_PROMOTABLE);
    }
    Optional<EtcdError> quorumError = new StrictReconfigCheck(members()).promote(promote);
    if (quorumError.isPresent()) {
      return quorumError;
    }
    Member existing = find(promote.id());
    if (existing == null) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (!existing.getIsLearner()) {
      return Optional.of(EtcdError.MEMBER_NOT_LEARNER);
    }
    write(existing.toBuilder().setIsLearner(false).build());
    return Optional.empty();
  }

  private static boolean isPeerUrlInUse(List<String> urls, long id, List<Member> members) {
    return members.stream()
        .filter(member -> member.getID() != id)
        .anyMatch(member -> urls.stream().anyMatch(member.getPeerURLsList()::contains));
  }

  private boolean wasRemoved(long id) {
    return txn.tableGet(SystemTable.REMOVED_MEMBER, MemberTable.encodeId(id)) != null;
  }

  private @Nullable Member find(long id) {
    ByteString row = txn.tableGet(SystemTable.MEMBER, MemberTable.encodeId(id));
    return row == null ? null : MemberTable.decodeMember(row);
  }

  private void write(Member member) {
    txn.tablePut(SystemTable.MEMBER, MemberTable.encodeId(member.getID()), member.toByteString());
    changed = true;
  }
}
