package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.workload.BenchWorkload;

/** Carries out {@link BenchWorkload.Backup}. Thread: the one that runs the load. */
final class BackupWorkloadRunner {
  static final String TAKEN = "backups";
  static final String BYTES_PER_SECOND = "backup_bytes_per_second";

  private final BenchConfig given;

  BackupWorkloadRunner(BenchConfig given) {
    this.given = given;
  }

  /**
   * An operation is a put during backups, which go on for the warm-up before they are measured;
   * before, the same puts are measured without.
   */
  BenchReport run(BenchWorkload.Backup load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      BackgroundPuts puts = BackgroundPuts.begun(connections, given, load.rate());
      SnapshotDownloadLoop backups = new SnapshotDownloadLoop(connections, puts.tally());
      long begun = System.nanoTime();
      backups.start();
      Measurement during = puts.during(given.phases().warmup(), given.phases().measured());
      during.run();
      double bytesPerSecond = backups.bytes() / ((System.nanoTime() - begun) / 1e9);
      BenchReport report = puts.finish(load.name(), during);
      backups.stop();
      return report
          .withNote(TAKEN, backups.taken())
          .withNote(BYTES_PER_SECOND, ReportJson.rounded(bytesPerSecond, 0));
    }
  }
}
