package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies the changes of the member table in one log entry. Confined to the apply thread.
 *
 * <p>See also etcd's {@code applyConfChange}.
 */
public final class MemberApplier {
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

  /**
   * Applies a membership change. Its entry has already changed the Raft configuration, so this must
   * not reject what the leader has accepted: it checks only what no other command can affect.
   */
  public Optional<EtcdError> apply(Command change) {
    long id = MemberChanges.memberId(change);
    // Of the removed IDs, which grow without a limit, only that of the change matters.
    boolean wasRemoved = txn.tableGet(SystemTable.REMOVED_MEMBER, MemberTable.encodeId(id)) != null;
    Set<Long> removed = wasRemoved ? Set.of(id) : Set.of();
    ClusterMembers before = new ClusterMembers(members(), new TreeSet<>(readReplicas()), removed);
    Optional<EtcdError> error = before.validate(change);
    if (error.isEmpty()) {
      ClusterMembers after = before.after(change);
      after.find(id).ifPresentOrElse(this::write, () -> markRemoved(id));
      if (!after.readReplicas().equals(before.readReplicas())) {
        writeReadReplicas(after.readReplicas().stream().sorted(Long::compareUnsigned).toList());
      }
    }
    return error;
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
    writeReadReplicas(List.of());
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

  private List<Long> readReplicas() {
    return MemberTable.decodeIds(txn.tableGet(SystemTable.META, MemberTable.READ_REPLICAS_KEY));
  }

  private void writeReadReplicas(List<Long> ids) {
    if (ids.isEmpty()) {
      txn.tableDelete(SystemTable.META, MemberTable.READ_REPLICAS_KEY);
    } else {
      ByteString row = ByteString.copyFrom(ids.stream().map(MemberTable::encodeId).toList());
      txn.tablePut(SystemTable.META, MemberTable.READ_REPLICAS_KEY, row);
    }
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
