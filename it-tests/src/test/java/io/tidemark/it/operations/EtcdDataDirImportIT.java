package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.ExternalCommand.Result;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.Product;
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

/** Data directories that a real etcd and its tools wrote, and restored ones. */
@Tag("operations")
class EtcdDataDirImportIT {
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @TempDir static Path directory;
  private static MemberSpec etcd;
  private static Path snapshot;

  @BeforeAll
  static void runEtcd() throws IOException {
    // The printed command has to quote this path.
    Path home = Files.createDirectory(directory.resolve("etcd's home"));
    int peer = PortAllocator.free();
    String cluster = "m0=http://127.0.0.1:" + peer;
    etcd =
        new MemberSpec(
            "m0", PortAllocator.free(), peer, "http", home, cluster, List.of(), Map.of());
    snapshot = directory.resolve("snapshot.db");
    List<String> flags = List.of("--wal-dir=" + directory.resolve("wal"));
    try (MemberProcess process = new MemberProcess(Product.ETCD, etcd.among(cluster, flags))) {
      process.start();
      process.awaitReadyLine(LIMIT);
      succeeds(etcdctl("--endpoints=" + etcd.endpoint(), "put", "greeting", "hello"));
      succeeds(etcdctl("--endpoints=" + etcd.endpoint(), "snapshot", "save", snapshot.toString()));
      process.terminate();
      process.awaitExit(LIMIT);
    }
  }

  @Test
  void aStoppedEtcdIsImportedByThePrintedCommand() throws IOException {
    succeeds(ExternalCommand.of("sh", "-c", rejectedWithCommand(etcd.dataDir())));
    servesTheKey(etcd.home().resolve("m0.tidemark"));
  }

  /** The members of a TLS cluster have https peer URLs, and an import has no certificates. */
  @Test
  void aDirectoryRestoredByEtcdutlIsImportedWithHttpsPeerUrls() throws IOException {
    Path data = directory.resolve("by-etcdutl");
    succeeds(
        EtcdBinaries.etcdutl("snapshot", "restore", snapshot.toString(), "--data-dir=" + data));
    String peer = "https://127.0.0.1:" + etcd.peerPort();
    String command =
        rejectedWithCommand(
            data,
            "--peer-auto-tls",
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=m0=" + peer);
    String out = succeeds(ExternalCommand.of("sh", "-c", command)).out();
    assertTrue(out.contains(data + ".tidemark: revision 2,"), out);
  }

  @Test
  void aRestoreWithDefaultFlagsStartsWithTheUsualFlags() {
    Path data = directory.resolve("restored");
    succeeds(
        ExternalCommand.of(Product.script("tidemarkctl").toString())
            .with("snapshot", "restore", snapshot.toString(), "--data-dir=" + data));
    servesTheKey(data);
  }

  /** Starts a member that must exit and change nothing; returns the command that it printed. */
  private static String rejectedWithCommand(Path data, String... flags) throws IOException {
    Map<Path, String> before = tree(data);
    Result ended =
        ExternalCommand.of(Product.script("tidemark").toString())
            .with(etcd.allFlags().toArray(String[]::new))
            .with("--data-dir=" + data)
            .with(flags)
            .run(LIMIT);
    assertEquals(1, ended.code(), ended::all);
    assertTrue(ended.err().contains(data + " was written by etcd; nothing was"), ended::all);
    assertEquals(before, tree(data));
    List<String> lines = ended.err().lines().toList();
    return lines.get(lines.size() - 1);
  }

  private static void servesTheKey(Path data) {
    MemberSpec spec = etcd.among(etcd.initialCluster(), List.of("--data-dir=" + data));
    try (MemberProcess process = new MemberProcess(Product.TIDEMARK, spec)) {
      process.start();
      process.awaitReadyLine(LIMIT);
      try (MemberClient client = MemberClient.connect(spec.clientPort())) {
        RangeResponse response = client.get("greeting").answer();
        assertEquals(2, response.getHeader().getRevision());
        assertEquals("hello", response.getKvs(0).getValue().toStringUtf8());
      }
    }
  }

  private static Map<Path, String> tree(Path root) throws IOException {
    Map<Path, String> tree = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path path : all.toList()) {
        tree.put(path, Files.size(path) + " bytes, " + Files.getLastModifiedTime(path));
      }
    }
    return tree;
  }

  private static ExternalCommand etcdctl(String... words) {
    return EtcdBinaries.etcdctl("--command-timeout=30s").with(words);
  }

  private static Result succeeds(ExternalCommand command) {
    Result ended = command.run(LIMIT);
    assertEquals(0, ended.code(), ended::all);
    return ended;
  }
}
