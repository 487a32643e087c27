package io.tidemark.ctl.bench;

/** Carries out {@link Load.Backup}. Thread: the one that runs the load. */
final class BackupLoad {
  static final String TAKEN = "backups";
  static final String BYTES_PER_SECOND = "backup_bytes_per_second";

  private final Conditions given;

  BackupLoad(Conditions given) {
    this.given = given;
  }

  /**
   * An operation is a put during backups, which go on for the warm-up before they are measured;
   * before, the same puts are measured without.
   */
  LoadReport run(Load.Backup load) throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      PutsBeside puts = PutsBeside.begun(connections, given, load.rate());
      BackupStream backups = new BackupStream(connections, puts.tally());
      long begun = System.nanoTime();
      backups.start();
      Measurement during = puts.during(given.phases().warmup(), given.phases().measured());
      during.run();
      double bytesPerSecond = backups.bytes() / ((System.nanoTime() - begun) / 1e9);
      LoadReport report = puts.finish(load.name(), during);
      backups.stop();
      return report
          .withNote(TAKEN, backups.taken())
          .withNote(BYTES_PER_SECOND, JsonText.rounded(bytesPerSecond, 0));
    }
  }
}
