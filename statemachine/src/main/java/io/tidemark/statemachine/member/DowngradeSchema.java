package io.tidemark.statemachine.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;

/** Stores the cluster's downgrade status in a row of the META table. */
public final class DowngradeSchema {
  /**
   * The META key of the serialized {@link DowngradeInfo}. The row is absent if no downgrade was
   * requested.
   */
  public static final ByteString KEY = ByteString.copyFromUtf8("downgrade");

  private DowngradeSchema() {}

  /**
   * Loads the downgrade status.
   *
   * @throws IllegalStateException if the row is corrupt
   */
  public static DowngradeInfo load(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, KEY);
    if (row == null) {
      return DowngradeInfo.getDefaultInstance();
    }
    try {
      return DowngradeInfo.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable downgrade row in the META table", e);
    }
  }
}
