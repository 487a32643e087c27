package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads and encodes the cluster ID and the members in the store.
 *
 * <p>A row of the MEMBER table maps a member ID (8 bytes, big-endian) to a serialized {@link
 * Member}.
 */
public final class MemberTable {
  /** The META key of the cluster ID, which is stored as 8 bytes, big-endian. */
  public static final ByteString CLUSTER_ID_KEY = ByteString.copyFromUtf8("cluster_id");

  /** The META key of the initial members, which are stored as a {@code MemberListResponse}. */
  public static final ByteString INITIAL_MEMBERS_KEY = ByteString.copyFromUtf8("initial_cluster");

  /** The META key of the IDs of the read replicas, 8 bytes each. Absent if there are none. */
  static final ByteString READ_REPLICAS_KEY = ByteString.copyFromUtf8("read_replicas");

  private MemberTable() {}

  /** Returns the IDs of the learners that are read replicas. */
  public static Set<Long> readReplicas(ReadView view) {
    return Collections.unmodifiableSet(
        new TreeSet<>(decodeIds(view.tableGet(SystemTable.META, READ_REPLICAS_KEY))));
  }

  static List<Long> decodeIds(@Nullable ByteString row) {
    List<Long> ids = new ArrayList<>();
    for (int at = 0; row != null && at < row.size(); at += Long.BYTES) {
      ids.add(row.substring(at).asReadOnlyByteBuffer().getLong());
    }
    return ids;
  }

  /** Returns all members in unsigned ID order. */
  public static List<Member> members(ReadView view) {
    List<Member> members = new ArrayList<>();
    view.tableScan(SystemTable.MEMBER, (id, row) -> members.add(decodeMember(row)));
    return members;
  }

  /** Returns the IDs of all members that have been removed. */
  public static Set<Long> removedIds(ReadView view) {
    Set<Long> ids = new TreeSet<>();
    view.tableScan(SystemTable.REMOVED_MEMBER, (id, row) -> ids.addAll(decodeIds(id)));
    return Collections.unmodifiableSet(ids);
  }

  /** Returns whether the member has been removed. A removed ID can never be reused. */
  public static boolean isRemoved(ReadView view, long id) {
    return view.tableGet(SystemTable.REMOVED_MEMBER, encodeId(id)) != null;
  }

  /**
   * Returns the members that bootstrapped the cluster. Empty if the store was restored from a
   * backup, was forced into a new cluster, or has not applied any entry yet.
   */
  public static List<Member> initialMembers(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, INITIAL_MEMBERS_KEY);
    try {
      return row == null ? List.of() : MemberListResponse.parseFrom(row).getMembersList();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable initial members row in the META table", e);
    }
  }

  /** Returns the cluster ID, or empty if the store has not applied any entry yet. */
  public static OptionalLong clusterId(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, CLUSTER_ID_KEY);
    return row == null
        ? OptionalLong.empty()
        : OptionalLong.of(row.asReadOnlyByteBuffer().getLong());
  }

  /** Encodes an ID as a big-endian row key, so that rows sort in unsigned ID order. */
  public static ByteString encodeId(long id) {
    return UnsafeByteOperations.unsafeWrap(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
  }

  /**
   * Decodes a row of the MEMBER table.
   *
   * @throws IllegalStateException if the row is corrupt
   */
  public static Member decodeMember(ByteString row) {
    try {
      return Member.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable row in the member table", e);
    }
  }
}
