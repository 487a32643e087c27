package io.tidemark.testkit;

import static io.tidemark.testkit.StringKvClient.bytes;
import static io.tidemark.testkit.StringKvClient.read;
import static io.tidemark.testkit.StringKvClient.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the orders in which a test can start, stop and close a cluster, and what it starts from.
 */
@Timeout(120)
@Tag("slow")
class ClusterLifecycleTest {
  @TempDir Path directory;

  @Test
  void membersStartOneByOne() throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().withNodes(3).build()) {
      cluster.members().forEach(TidemarkMember::start);
      write(cluster.member(0), "k", "1");

      cluster.kill();
      cluster.member(2).start(); // returns at once, because there is no quorum
      cluster.member(0).start(); // returns when both members are ready
      assertTrue(cluster.member(0).server().ready().isDone());
      assertTrue(cluster.member(2).server().ready().isDone());
      assertEquals(List.of("1"), read(cluster.member(2), "k"));

      cluster.isolate(cluster.member(1));
      cluster.member(1).start();
      assertFalse(cluster.member(1).server().ready().isDone());
      cluster.heal();
      cluster.start();
      assertTrue(cluster.member(1).server().ready().isDone());
    }
  }

  @Test
  void aClosedClusterCanBeStoppedAgainButNotStarted() {
    TidemarkCluster cluster = TidemarkCluster.builder().start();
    TidemarkMember member = cluster.member(0);
    List<Runnable> harmless =
        List.of(
            member::stop,
            cluster::close,
            cluster::close,
            cluster::stop,
            cluster::kill,
            cluster::heal,
            member::kill,
            member::pause,
            member::resume);
    harmless.stream()
        .map(action -> CompletableFuture.runAsync(action, task -> new Thread(task).start()))
        .toList()
        .forEach(CompletableFuture::join);
    harmless.forEach(Runnable::run);
    for (Executable start :
        List.<Executable>of(
            cluster::start,
            cluster::restart,
            member::start,
            cluster::addMember,
            cluster::createMember,
            cluster::awaitLeader)) {
      assertEquals(
          "the cluster is closed; use stop() or kill() on a cluster that must start again",
          assertThrows(IllegalStateException.class, start).getMessage());
    }
    assertFalse(member.isRunning());
    assertFalse(Files.exists(cluster.directory));
  }

  @Test
  void aFixedPortIsUsedAndReleased() throws Exception {
    int port = freePort();
    ClusterBuilder builder = TidemarkCluster.builder().withClientPorts(port);
    ClusterBuilder twice = TidemarkCluster.builder().withNodes(2).withClientPorts(port, port);
    String message =
        String.valueOf(assertThrows(UncheckedIOException.class, twice::start).getMessage());
    assertTrue(message.startsWith("failed to listen on 127.0.0.1:" + port), message);
    for (int i = 0; i < 2; i++) {
      try (TidemarkCluster cluster = builder.start()) {
        assertEquals(List.of(URI.create("http://127.0.0.1:" + port)), cluster.clientEndpoints());
        assertEquals(List.of(), read(cluster.member(0), "k"));
        write(cluster.member(0), "k", "1");
      }
    }
  }

  /** Returns a port below the ephemeral range, which no outgoing connection can take meanwhile. */
  private static int freePort() throws IOException {
    for (int port = 9379; ; port++) {
      try (ServerSocket socket = new ServerSocket(port)) {
        return socket.getLocalPort();
      } catch (BindException inUse) {
        // Try the next one.
      }
    }
  }

  @Test
  void aClusterStartsFromASnapshotOnlyOnce() throws Exception {
    Path snapshot = directory.resolve("snapshot.db");
    try (TidemarkCluster source = TidemarkCluster.builder().start();
        StringKvClient client = StringKvClient.connect(source);
        OutputStream out = Files.newOutputStream(snapshot)) {
      client.put("k", "saved");
      client.client.getMaintenanceClient().snapshot(out).get();
    }
    ClusterBuilder builder =
        TidemarkCluster.builder()
            .withNodes(2)
            .withSnapshot(snapshot)
            .withDataDirectory(directory.resolve("data"));
    try (TidemarkCluster cluster = builder.start()) {
      cluster.addMember();
      for (TidemarkMember member : cluster.members()) {
        assertEquals(List.of("saved"), read(member, "k"));
      }
      write(cluster.member(0), "k", "later");
    }
    try (TidemarkCluster reopened = builder.start()) {
      assertEquals(List.of("later"), read(reopened.member(2), "k"));
    }

    byte[] bytes = Files.readAllBytes(snapshot);
    Path database = Files.write(directory.resolve("db"), Arrays.copyOf(bytes, bytes.length - 32));
    try (TidemarkCluster withoutHash = TidemarkCluster.builder().withSnapshot(database).start()) {
      assertEquals(List.of("saved"), read(withoutHash.member(0), "k"));
    }
    bytes[bytes.length - 1]++;
    for (Path bad :
        List.of(
            Files.write(snapshot, bytes),
            directory.resolve("missing"),
            Files.createFile(directory.resolve("empty")))) {
      String message =
          String.valueOf(
              assertThrows(
                      UncheckedIOException.class,
                      TidemarkCluster.builder().withSnapshot(bad)::start)
                  .getMessage());
      assertTrue(message.startsWith("failed to restore " + bad), message);
    }
  }
}
