package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.api.tidemarkpb.BackupStatus;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveRestorer;
import io.tidemark.backup.archive.ContinuousBackup;
import io.tidemark.backup.archive.RestorePoint;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.raftcore.RaftMember;
import io.tidemark.raftcore.ResourceCloser;
import io.tidemark.raftcore.config.RaftMemberConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects a starting member to the archives of {@code --restore-url} and {@code --backup-url}. */
final class ArchiveWiring {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWiring.class);

  private ArchiveWiring() {}

  /** Checks the URL and the key file of the backup, without contacting the store. */
  static void validate(@Nullable BackupConfig config) throws IOException {
    if (config != null) {
      Archive.open(config.url(), config.keyFile()).close();
    }
  }

  /**
   * Creates the data directory of an initial member from an archive. Blocks for as long as that
   * takes.
   */
  static void restore(RestoreConfig config, RaftMemberConfig member) throws IOException {
    RestorePoint point = RestorePoint.ofRevision(config.revision());
    LOG.atInfo()
        .addKeyValue("timeline", config.timeline())
        .addKeyValue("point", point)
        .log("restoring from the archive");
    ArchiveRestorer.Listener listener =
        new ArchiveRestorer.Listener() {
          @Override
          public void onProgress(long bytes, long remainingBytes) {}

          @Override
          public void onProblem(String description) {
            LOG.atWarn().addKeyValue("error", description).log("skipping an object of the archive");
          }
        };
    Path scratch = member.dataDirectory().resolve(SnapshotRestore.SCRATCH_DIRECTORY);
    try (Archive archive = Archive.open(config.url(), config.keyFile());
        ArchiveRestorer restorer =
            new ArchiveRestorer(archive, archive.catalog(config.timeline()), scratch, listener)) {
      ArchiveRestorer.Result result = restorer.restore(point, member.mvccLimits());
      SnapshotRestore.restore(result.file(), member);
      LOG.atInfo().addKeyValue("revision", result.revision()).log("restored from the archive");
    }
  }

  /** Starts the continuous backup, if it is configured, and registers its metrics in any case. */
  static void startBackup(
      MemberConfig config, RaftMember raft, MetricRegistry metrics, ResourceCloser closer)
      throws IOException {
    BackupConfig settings = config.backup();
    Optional<ContinuousBackup> backup =
        settings == null
            ? Optional.empty()
            : Optional.of(
                closer.add(
                    "continuous backup",
                    new ContinuousBackup(
                        config.name(),
                        Archive.open(settings.url(), settings.keyFile()),
                        settings,
                        raft)));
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
