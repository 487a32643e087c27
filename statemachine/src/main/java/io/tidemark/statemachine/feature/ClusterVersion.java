package io.tidemark.statemachine.feature;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;

/**
 * The feature level and the downgrade status of the cluster, as stored in the META table.
 * Immutable.
 *
 * @param level the level at which the next entry is applied
 * @param downgrade while it is enabled, the level is not raised
 */
public record ClusterVersion(FeatureLevel level, DowngradeInfo downgrade) {
  /** The key of the command that last raised the level. The row is absent at the baseline. */
  public static final ByteString LEVEL_KEY = ByteString.copyFromUtf8("feature_level");

  /** The key of the downgrade status. The row is absent if no downgrade was ever requested. */
  static final ByteString DOWNGRADE_KEY = ByteString.copyFromUtf8("downgrade");

  /**
   * Reads the cluster version from a store.
   *
   * @throws IllegalStateException if the level is not supported, or a row is corrupt
   */
  public static ClusterVersion load(ReadView view, SupportedLevels supported) {
    ByteString levelRow = view.tableGet(SystemTable.META, LEVEL_KEY);
    ByteString downgradeRow = view.tableGet(SystemTable.META, DOWNGRADE_KEY);
    try {
      FeatureLevel baseline = FeatureLevel.BASELINE;
      RaiseFeatureLevelRequest stored =
          levelRow == null ? baseline.toRequest() : RaiseFeatureLevelRequest.parseFrom(levelRow);
      FeatureLevel level = supported.require(stored.getLevel(), stored.getRelease());
      return new ClusterVersion(
          level, DowngradeInfo.parseFrom(downgradeRow == null ? ByteString.EMPTY : downgradeRow));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable feature level or downgrade in the META table", e);
    }
  }
}
