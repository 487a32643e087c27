package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What clusters leave behind in the JVM that they ran in. */
class ClusterResourceLeakTest {
  private static final String PUT = "{\"key\":\"YQ==\",\"value\":\"MQ==\"}";

  /** Classes, native libraries and what libraries set up once for all come first. */
  @BeforeAll
  static void warm() throws IOException {
    comeAndGo(3);
  }

  private static List<URI> comeAndGo(int nodes) throws IOException {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withNodes(nodes).withPrefix("brief").start()) {
      assertTrue(
          MemberHttpClient.post(cluster.member(0), "/v3/kv/put", PUT).startsWith("HTTP/1.1 200"));
      List<URI> ports = new ArrayList<>(cluster.clientEndpoints());
      ports.addAll(cluster.peerEndpoints());
      return ports;
    }
  }

  private static void assertNothingIsLeft(JvmResourceSnapshot before, int files) {
    JvmResourceSnapshot.await(
        "threads left: " + JvmResourceSnapshot.threadsSince(before),
        () -> JvmResourceSnapshot.threadsSince(before).isEmpty());
    JvmResourceSnapshot.await(
        "files left: " + JvmResourceSnapshot.openFiles() + " after " + files,
        () -> JvmResourceSnapshot.openFiles() <= files);
    JvmResourceSnapshot after = JvmResourceSnapshot.now();
    assertEquals(before.hooks(), after.hooks());
    assertEquals(before.properties(), after.properties());
    assertEquals(Set.of(), after.beans());
  }

  @Test
  @Timeout(120)
  void tenClustersLeaveNoThreadNoPortAndNoHandle() throws IOException {
    JvmResourceSnapshot before = JvmResourceSnapshot.now();
    List<URI> ports = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      ports.addAll(comeAndGo(1));
    }
    ports.addAll(comeAndGo(3));
    assertNothingIsLeft(before, before.files());
    for (URI port : ports) {
      assertThrows(
          IOException.class,
          () -> new Socket(port.getHost(), port.getPort()).close(),
          port::toString);
    }
  }

  @Test
  @Tag("long")
  @Timeout(900)
  void aHundredClustersLeaveMemoryThreadsAndFilesAsTheyWere() throws IOException {
    for (int i = 0; i < 20; i++) {
      comeAndGo(3);
    }
    JvmResourceSnapshot before = JvmResourceSnapshot.now();
    long heap = JvmResourceSnapshot.heapMib();
    long direct = JvmResourceSnapshot.directMib();
    long resident = JvmResourceSnapshot.residentMib();
    for (int i = 0; i < 100; i++) {
      comeAndGo(i % 10 == 0 ? 3 : 1);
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
    assertNothingIsLeft(before, before.files());
    assertTrue(
        JvmResourceSnapshot.heapMib() <= heap + 8,
        "heap " + heap + " then " + JvmResourceSnapshot.heapMib());
    assertTrue(
        JvmResourceSnapshot.directMib() <= direct + 8,
        "direct " + direct + " then " + JvmResourceSnapshot.directMib());
    assertTrue(
        JvmResourceSnapshot.residentMib() <= resident + 64,
        "resident " + resident + " then " + JvmResourceSnapshot.residentMib());
  }
}
