package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Verifies that closed clusters leak no threads, ports, file descriptors or memory. */
@Tag("slow")
class ClusterResourceLeakTest {
  private static final String PUT = "{\"key\":\"YQ==\",\"value\":\"MQ==\"}";

  /**
   * Loads classes and native libraries, and runs one-time library initialization, before any
   * baseline is captured.
   */
  @BeforeAll
  static void warmUp() throws IOException {
    startAndCloseCluster(3);
  }

  private static void startAndCloseCluster(int nodes) throws IOException {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withNodes(nodes).withPrefix("brief").start()) {
      assertTrue(
          MemberHttpClient.post(cluster.member(0), "/v3/kv/put", PUT).startsWith("HTTP/1.1 200"));
      List<URI> endpoints = new ArrayList<>(cluster.clientEndpoints());
      endpoints.addAll(cluster.peerEndpoints());
      Set<Integer> listening = JvmResourceSnapshot.listeningPorts();
      endpoints.forEach(uri -> assertTrue(listening.contains(uri.getPort()), uri::toString));
    }
  }

  private static void assertNoLeaks(JvmResourceSnapshot before, int files) {
    JvmResourceSnapshot.await(
        () -> "leaked threads: " + JvmResourceSnapshot.threadsSince(before),
        () -> JvmResourceSnapshot.threadsSince(before).isEmpty());
    JvmResourceSnapshot.await(
        () ->
            "leaked file descriptors: "
                + JvmResourceSnapshot.openFiles()
                + " open, baseline "
                + files,
        () -> JvmResourceSnapshot.openFiles() <= files);
    JvmResourceSnapshot after = JvmResourceSnapshot.capture();
    assertEquals(before.hooks(), after.hooks());
    assertEquals(before.properties(), after.properties());
    assertEquals(Set.of(), after.beans());
  }

  @Test
  @Timeout(120)
  void tenClustersLeakNoThreadsPortsOrFileDescriptors() throws IOException {
    JvmResourceSnapshot before = JvmResourceSnapshot.capture();
    Set<Integer> ports = JvmResourceSnapshot.listeningPorts();
    for (int i = 0; i < 9; i++) {
      startAndCloseCluster(1);
    }
    startAndCloseCluster(3);
    assertNoLeaks(before, before.files());
    assertEquals(ports, JvmResourceSnapshot.listeningPorts());
  }

  @Test
  @Tag("long")
  @Timeout(900)
  void hundredClustersLeakNoMemoryThreadsOrFiles() throws IOException {
    for (int i = 0; i < 20; i++) {
      startAndCloseCluster(3);
    }
    JvmResourceSnapshot before = JvmResourceSnapshot.capture();
    long heap = JvmResourceSnapshot.heapMib();
    long direct = JvmResourceSnapshot.directMib();
    long resident = JvmResourceSnapshot.residentMib();
    for (int i = 0; i < 100; i++) {
      startAndCloseCluster(i % 10 == 0 ? 3 : 1);
      if (i % 10 == 9) {
        System.out.printf(
            "after %d clusters: heap %d MiB, direct %d MiB, resident %d MiB, %d threads, %d files%n",
            i + 1,
            JvmResourceSnapshot.heapMib(),
            JvmResourceSnapshot.directMib(),
            JvmResourceSnapshot.residentMib(),
            Thread.activeCount(),
            JvmResourceSnapshot.openFiles());
      }
    }
    assertNoLeaks(before, before.files());
    assertTrue(
        JvmResourceSnapshot.heapMib() <= heap + 8,
        "heap " + heap + " MiB grew to " + JvmResourceSnapshot.heapMib());
    assertTrue(
        JvmResourceSnapshot.directMib() <= direct + 8,
        "direct " + direct + " MiB grew to " + JvmResourceSnapshot.directMib());
    assertTrue(
        JvmResourceSnapshot.residentMib() <= resident + 64,
        "resident " + resident + " MiB grew to " + JvmResourceSnapshot.residentMib());
  }
}
