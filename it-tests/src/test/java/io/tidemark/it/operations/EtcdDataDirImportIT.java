package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests importing data directories written by etcd or etcdutl, and starting from a restored etcd
 * snapshot.
 */
@Tag("operations")
@RequiresEtcd37
class EtcdDataDirImportIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @TempDir static Path directory;
  private static MemberSpec etcd;
  private static Path snapshot;

  @BeforeAll
  static void runEtcd() throws IOException {
    // The printed command has to quote this path.
    Path home = Files.createDirectory(directory.resolve("etcd's home"));
    int peer = PortAllocator.allocate();
    String cluster = "m0=http://127.0.0.1:" + peer;
    etcd =
        new MemberSpec(
            "m0", PortAllocator.allocate(), peer, "http", home, cluster, List.of(), Map.of());
    snapshot = directory.resolve("snapshot.db");
    List<String> flags = List.of("--wal-dir=" + directory.resolve("wal"));
    try (MemberProcess process =
        new MemberProcess(Product.ETCD, etcd.withInitialCluster(cluster, flags))) {
      process.start();
      process.awaitReadyLine(TIMEOUT);
      assertSucceeds(etcdctl("--endpoints=" + etcd.endpoint(), "put", "greeting", "hello"));
      assertSucceeds(
          etcdctl("--endpoints=" + etcd.endpoint(), "snapshot", "save", snapshot.toString()));
      process.terminate();
      process.awaitExit(TIMEOUT);
    }
  }

  @Test
  void printedCommandImportsEtcdDataDir() throws IOException {
    assertSucceeds(
        ExternalCommand.of(
            "sh",
            "-c",
            startAndExpectImportHint(etcd.dataDir(), "--wal-dir=" + directory.resolve("wal"))));
    assertServesKey(etcd.home().resolve("m0.tidemark"));
  }

  /**
   * The import must accept the https peer URLs of a TLS cluster, even though it has no
   * certificates.
   */
  @Test
  void aDirectoryRestoredByEtcdutlIsImportedWithHttpsPeerUrls() throws IOException {
    Path data = directory.resolve("by-etcdutl");
    assertSucceeds(
        EtcdBinaries.etcdutl("snapshot", "restore", snapshot.toString(), "--data-dir=" + data));
    String peer = "https://127.0.0.1:" + etcd.peerPort();
    String command =
        startAndExpectImportHint(
            data,
            "--peer-auto-tls",
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=m0=" + peer);
    String out = assertSucceeds(ExternalCommand.of("sh", "-c", command)).out();
    assertTrue(out.contains(data + ".tidemark: revision 2,"), out);
  }

  @Test
  void aRestoreWithDefaultFlagsStartsWithTheUsualFlags() {
    Path data = directory.resolve("restored");
    assertSucceeds(
        ExternalCommand.of(Product.script("tidemarkctl").toString())
            .withArgs("snapshot", "restore", snapshot.toString(), "--data-dir=" + data));
    // A start script may look for these before the first start.
    assertTrue(Files.isRegularFile(data.resolve("member/snap/db")));
    assertTrue(Files.isDirectory(data.resolve("member/wal")));
    assertServesKey(data);
  }

  /**
   * Starts a member on etcd's data, asserts that it exits without modifying anything, and returns
   * the import command that it printed.
   */
  private static String startAndExpectImportHint(Path data, String... flags) throws IOException {
    Map<Path, String> before = describeFiles(data);
    Result result =
        ExternalCommand.of(Product.script("tidemark").toString())
            .withArgs(etcd.allFlags().toArray(String[]::new))
            .withArgs("--data-dir=" + data)
            .withArgs(flags)
            .run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains(data + " was written by etcd; nothing was"), result::describe);
    assertEquals(before, describeFiles(data));
    List<String> lines = result.err().lines().toList();
    return lines.get(lines.size() - 1);
  }

  private static void assertServesKey(Path data) {
    MemberSpec spec = etcd.withInitialCluster(etcd.initialCluster(), List.of("--data-dir=" + data));
    try (MemberProcess process = new MemberProcess(Product.TIDEMARK, spec)) {
      process.start();
      process.awaitReadyLine(TIMEOUT);
      try (MemberClient client = MemberClient.connect(spec.clientPort())) {
        RangeResponse response = client.get("greeting").orThrow();
        assertEquals(2, response.getHeader().getRevision());
        assertEquals("hello", response.getKvs(0).getValue().toStringUtf8());
      }
    }
  }

  private static Map<Path, String> describeFiles(Path root) throws IOException {
    Map<Path, String> tree = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path path : all.toList()) {
        tree.put(path, Files.size(path) + " bytes, " + Files.getLastModifiedTime(path));
      }
    }
    return tree;
  }

  private static ExternalCommand etcdctl(String... args) {
    return EtcdBinaries.etcdctl("--command-timeout=30s").withArgs(args);
  }

  private static Result assertSucceeds(ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result;
  }
}
