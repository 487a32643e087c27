package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.tidemarkpb.BackupStatus;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.BackupSource;
import io.tidemark.backup.archive.ContinuousBackup;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.common.io.ResourceCloser;
import io.tidemark.member.RaftMember;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Connects a starting member to the archive of {@code --backup-url}. */
final class ArchiveWiring {

  private ArchiveWiring() {}

  /** Checks the URL and the key file of the backup, without contacting the store. */
  static void validate(@Nullable BackupConfig config) throws IOException {
    if (config != null) {
      Archive.open(config.url(), config.keyFile()).close();
    }
  }

  /** Starts the continuous backup, if it is configured, and registers its metrics in any case. */
  static void startBackup(
      MemberConfig config, RaftMember raft, MetricRegistry metrics, ResourceCloser resources)
      throws IOException {
    BackupConfig settings = config.backup();
    BackupSource source =
        new BackupSource(raft.store(), raft.logReader(), raft.reads(), raft.statusReporter());
    Optional<ContinuousBackup> backup =
        settings == null
            ? Optional.empty()
            : Optional.of(
                resources.add(
                    "continuous backup",
                    new ContinuousBackup(
                        config.name(),
                        Archive.open(settings.url(), settings.keyFile()),
                        settings,
                        source,
                        raft.archiveMemory(ObjectStore.normalize(settings.url())))));
    Supplier<Optional<BackupStatus>> status = () -> backup.map(ContinuousBackup::status);
    raft.statusReporter().setBackupStatus(status);
    metrics.registerGauge("tidemark_backup_enabled", () -> backup.isPresent() ? 1 : 0);
    metrics.registerGauge(
        "tidemark_backup_lag_seconds",
        () -> status.get().map(point -> point.getAgeMillis() / 1e3).orElse(0.0));
    metrics.registerGauge(
        "tidemark_backup_restorable_revision",
        () -> status.get().map(BackupStatus::getRestorableRevision).orElse(0L));
    metrics.registerGauge(
        "tidemark_backup_failures_total", () -> backup.map(ContinuousBackup::failures).orElse(0L));
    metrics.registerGauge(
        "tidemark_backup_gaps_total", () -> backup.map(ContinuousBackup::gaps).orElse(0L));
  }
}
