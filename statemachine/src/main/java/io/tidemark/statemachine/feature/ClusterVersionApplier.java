package io.tidemark.statemachine.feature;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.Optional;

/**
 * Applies the commands of one log entry that change the {@link ClusterVersion}. Each method returns
 * an error, or empty on success. Confined to the apply thread.
 *
 * <p>A raise and a downgrade may be proposed concurrently by different members. The one that comes
 * second in the log is rejected, so an acknowledged downgrade always holds the level.
 */
public final class ClusterVersionApplier {
  private final WriteTxn txn;
  private final SupportedLevels supported;
  private ClusterVersion version;

  public ClusterVersionApplier(WriteTxn txn, SupportedLevels supported, ClusterVersion version) {
    this.txn = txn;
    this.supported = supported;
    this.version = version;
  }

  /** Returns the cluster version after the commands applied so far. */
  public ClusterVersion version() {
    return version;
  }

  /**
   * Raises the level by one. The new level applies from the next entry on.
   *
   * @throws IllegalStateException if the raise takes effect and this build does not support the
   *     level; the member must stop, because it cannot apply the entries that follow
   */
  public Optional<EtcdError> raise(RaiseFeatureLevelRequest raise) {
    if (version.downgrade().getEnabled()) {
      return Optional.of(EtcdError.DOWNGRADE_IN_PROCESS);
    }
    if (raise.getLevel() != version.level().number() + 1) {
      return Optional.of(EtcdError.NOT_CAPABLE);
    }
    version =
        new ClusterVersion(
            supported.require(raise.getLevel(), raise.getRelease()), version.downgrade());
    txn.tablePut(SystemTable.META, ClusterVersion.LEVEL_KEY, raise.toByteString());
    return Optional.empty();
  }

  /** Enables or cancels a downgrade. */
  public Optional<EtcdError> downgrade(HoldFeatureLevelRequest request) {
    DowngradeInfo downgrade = request.getDowngrade();
    if (downgrade.getEnabled() && request.getLevel() != version.level().number()) {
      return Optional.of(EtcdError.INVALID_DOWNGRADE_TARGET_VERSION);
    }
    version = new ClusterVersion(version.level(), downgrade);
    txn.tablePut(SystemTable.META, ClusterVersion.DOWNGRADE_KEY, downgrade.toByteString());
    return Optional.empty();
  }
}
