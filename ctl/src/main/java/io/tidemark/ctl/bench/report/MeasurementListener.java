package io.tidemark.ctl.bench.report;

/** Told when the measured window opens and closes. Thread: the one that runs the load. */
public interface MeasurementListener {
  void onStart();

  void onEnd();

  /** Nobody listens. */
  static MeasurementListener noop() {
    return new MeasurementListener() {
      @Override
      public void onStart() {}

      @Override
      public void onEnd() {}
    };
  }
}
