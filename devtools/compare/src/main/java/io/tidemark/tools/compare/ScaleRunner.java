package io.tidemark.tools.compare;

import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Measures how the memory of one member, the time of a page and the time of a restart depend on the
 * number of keys. Each run fills a new member with objects of 2 KiB. Blocks.
 */
record ScaleRunner(Comparison comparison) {
  private static Measure measure(String table, int objects, String unit) {
    return Measure.cost(table, String.format(Locale.ROOT, "%,d objects", objects), unit);
  }

  void run(List<Integer> sizes) throws IOException, InterruptedException {
    for (int objects : sizes) {
      for (SystemUnderTest system : comparison.runs()) {
        try (BenchCluster member = comparison.start(system, comparison.config().withMembers(1))) {
          run(member, objects);
        }
      }
    }
  }

  private void run(BenchCluster member, int objects) throws InterruptedException {
    ApiRunner api = new ApiRunner(comparison, objects);
    var unused = api.execute(member, "create");
    unused = api.execute(member, "first-page"); // warm-up
    member.awaitIdle();

    Results results = comparison.results();
    SystemUnderTest system = member.system();
    double pageMillis = api.execute(member, "first-page").millis();
    long peakBytes = ProcessUsage.peakRssBytes(member.pid(0));
    results.add(
        measure("Memory without mapped files, before the restart", objects, "MiB"),
        system,
        ProcessUsage.anonymousBytes(member.pid(0)) >> 20);
    results.add(measure("Time to read a page of 500", objects, "ms"), system, pageMillis);

    member.stop(0);
    long startNanos = System.nanoTime();
    member.startMember(0);
    results.add(
        measure("Time from a start to the first read", objects, "s"),
        system,
        (System.nanoTime() - startNanos) / 1e9);
    peakBytes = Math.max(peakBytes, ProcessUsage.peakRssBytes(member.pid(0)));
    results.add(measure("Peak memory", objects, "MiB"), system, peakBytes >> 20);
  }
}
