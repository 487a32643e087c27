package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ProcessUsageTest {
  @Test
  void parsesStatWithSpacesAndParenthesesInCommand() {
    String stat = "77 (a) b (c)) S 1 77 77 0 -1 4194560 900 0 3 0 1234 66 0 0 20 0 31 0 5005";
    String status = "Name:\ta\nVmPeak:\t  999 kB\nVmRSS:\t   2048 kB\nThreads:\t31\n";
    assertEquals(new ProcessUsage(13.0, 2_097_152), ProcessUsage.parse(stat, status));
  }

  @Test
  void kernelThreadHasZeroRss() {
    assertEquals(
        new ProcessUsage(0.03, 0),
        ProcessUsage.parse(
            "2 (kthreadd) S 0 0 0 0 -1 2129984 0 0 0 0 1 2 0 0", "Name:\tkthreadd\n"));
  }

  @Test
  void exitedProcessHasZeroUsage() throws Exception {
    Process process = new ProcessBuilder("true").start();
    assertEquals(0, process.waitFor());
    assertEquals(new ProcessUsage(0, 0), ProcessUsage.of(process.pid()));
  }

  @Test
  void addsUsages() {
    assertEquals(
        new ProcessUsage(4.5, 30), new ProcessUsage(1.5, 10).plus(new ProcessUsage(3, 20)));
  }
}
