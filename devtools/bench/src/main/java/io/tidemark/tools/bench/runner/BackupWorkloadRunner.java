package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.workload.BenchWorkload;
import io.tidemark.tools.report.ReportJson;

/** Runs {@link BenchWorkload.Backup}. Confined to the benchmark thread. */
final class BackupWorkloadRunner {
  static final String BACKUP_COUNT = "backups";
  static final String BYTES_PER_SECOND = "backup_bytes_per_second";

  private final BenchConfig config;

  BackupWorkloadRunner(BenchConfig config) {
    this.config = config;
  }

  /**
   * Measures baseline put latency, then put latency during continuous snapshot downloads. The
   * downloads start one warm-up period before the measurement. One operation is one put.
   */
  BenchReport run(BenchWorkload.Backup workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      BackgroundPuts puts = BackgroundPuts.start(benchChannelPool, config, workload.rate());
      SnapshotDownloadLoop backups = new SnapshotDownloadLoop(benchChannelPool, puts.recorder());
      long startNanos = System.nanoTime();
      backups.start();
      Measurement measurement =
          puts.newMeasurement(config.benchPhases().warmup(), config.benchPhases().measured());
      measurement.run();
      double bytesPerSecond = backups.receivedBytes() / ((System.nanoTime() - startNanos) / 1e9);
      BenchReport report = puts.finish(workload.name(), measurement);
      backups.stop();
      return report
          .withNote(BACKUP_COUNT, backups.completedCount())
          .withNote(BYTES_PER_SECOND, ReportJson.round(bytesPerSecond, 0));
    }
  }
}
