package io.tidemark.statemachine.member;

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
 * Carries out changes of the members within one entry. Each method gives the reason for a refusal,
 * in etcd's order, or nothing.
 *
 * <p>What only the leader can know (who answers, how far a learner is) was asked before the change
 * was proposed. Thread: apply.
 */
public final class MemberApplier implements MemberChange.Visitor<Optional<EtcdError>> {
  private final WriteTxn txn;
  private final Set<Long> removedIds = new LinkedHashSet<>();
  private boolean changed;

  public MemberApplier(WriteTxn txn) {
    this.txn = txn;
  }

  /** The members after the changes so far, ascending by unsigned id. */
  public List<Member> members() {
    List<Member> members = new ArrayList<>();
    txn.tableScan(SystemTable.MEMBER, (id, row) -> members.add(MemberTable.decodeMember(row)));
    return members;
  }

  /** Whether there was any change. */
  public boolean hasChanges() {
    return changed;
  }

  /** Those that this entry has removed. */
  public Set<Long> removedIds() {
    return removedIds;
  }

  /** Takes over name and client URLs of a member that has started. */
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
    } // else it was only started again, which is no reason for all the others to do anything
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
    long learners = members.stream().filter(Member::getIsLearner).count();
    if (newMember.getIsLearner() && learners + 1 > add.maxLearners()) {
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
   * Leaves one member and gives it a vote, whatever that costs the quorum: the others count as
   * removed.
   *
   * @param self with id and peer URLs, for a table that doesn't have it yet
   */
  public void removeAllExcept(Member self) {
    for (Member member : members()) {
      if (member.getID() != self.getID()) {
        markRemoved(member.getID());
      }
    }
    Member existing = find(self.getID());
    write((existing == null ? self : existing).toBuilder().setIsLearner(false).build());
  }

  private void markRemoved(long id) {
    ByteString key = MemberTable.encodeId(id);
    txn.tableDelete(SystemTable.MEMBER, key);
    txn.tablePut(SystemTable.REMOVED_MEMBER, key, ByteString.EMPTY);
    removedIds.add(id);
    changed = true;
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
