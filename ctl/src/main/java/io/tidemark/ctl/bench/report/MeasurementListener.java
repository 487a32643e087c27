package io.tidemark.ctl.bench.report;

/** Told when the measured window opens and closes. Thread: the one that runs the load. */
public interface MeasurementListener {
  void opened();

  void closed();

  /** Nobody listens. */
  static MeasurementListener ignored() {
    return new MeasurementListener() {
      @Override
      public void opened() {}

      @Override
      public void closed() {}
    };
  }
}
