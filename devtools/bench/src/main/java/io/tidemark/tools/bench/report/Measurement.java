package io.tidemark.tools.bench.report;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Times one benchmark run: waits for the warm-up, samples the recorders once per second during the
 * measurement window, and notifies the listener when the window starts and ends.
 */
public final class Measurement {
  private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BenchPhases benchPhases;
  private final MeasurementListener listener;
  private final List<LatencyRecorder> recorders;

  /** Released to end the run early. */
  private final CountDownLatch abortSignal = new CountDownLatch(1);

  private double seconds;
  private double cpuSeconds;

  public Measurement(
      BenchPhases benchPhases, MeasurementListener listener, List<LatencyRecorder> recorders) {
    this.benchPhases = benchPhases;
    this.listener = listener;
    this.recorders = List.copyOf(recorders);
  }

  /** Ends the measurement window early. May be called from any thread. */
  public void abort() {
    abortSignal.countDown();
  }

  public double seconds() {
    return seconds;
  }

  double cpuSeconds() {
    return cpuSeconds;
  }

  public void run() throws InterruptedException {
    abortSignal.await(benchPhases.warmup().toNanos(), TimeUnit.NANOSECONDS);
    recorders.forEach(LatencyRecorder::reset);
    listener.onStart();
    long startNanos = System.nanoTime();
    long startCpuNanos = processCpuNanos();
    long endNanos = startNanos + benchPhases.measured().toNanos();
    long lastSampleNanos = startNanos;
    boolean running = true;
    while (running) {
      long wakeNanos = Math.min(lastSampleNanos + SAMPLE_INTERVAL_NANOS, endNanos);
      boolean aborted = abortSignal.await(wakeNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      long now = System.nanoTime();
      double interval = (now - lastSampleNanos) / 1e9;
      recorders.forEach(recorder -> recorder.sample(interval));
      lastSampleNanos = now;
      running = !aborted && now < endNanos;
    }
    seconds = (lastSampleNanos - startNanos) / 1e9;
    cpuSeconds = (processCpuNanos() - startCpuNanos) / 1e9;
    listener.onEnd();
  }

  private static long processCpuNanos() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
  }
}
