package io.tidemark.tools.bench.report;

/** Notified on the benchmark thread when the measurement window starts and ends. */
public interface MeasurementListener {
  void onStart();

  void onEnd();

  /** Returns a listener that does nothing. */
  static MeasurementListener noop() {
    return new MeasurementListener() {
      @Override
      public void onStart() {}

      @Override
      public void onEnd() {}
    };
  }
}
