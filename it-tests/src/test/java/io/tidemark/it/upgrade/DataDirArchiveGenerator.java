package io.tidemark.it.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.it.backup.ArchiveFixture;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.server.Member;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes the files of this release for {@link DataDirArchiveTest}: a snapshot file and, if no
 * earlier release had its feature level, a data directory with its continuous backup. It runs only
 * when it is named, and never overwrites a file. RocksDB records the host name in each SST file, so
 * the command sets a neutral one:
 *
 * <pre>{@code
 * unshare -cu --keep-caps sh -c 'hostname localhost &&
 *   mvn -Pquick -pl it-tests -am verify -Dtest=DataDirArchiveGenerator'
 * }</pre>
 */
final class DataDirArchiveGenerator {
  private static final int LEVEL = SupportedLevels.IMPLEMENTED.max().number();

  @Test
  void generate(@TempDir Path recorded, @TempDir Path unpacked) throws Exception {
    Path resources =
        Product.repositoryRoot().resolve("it-tests/src/test/resources/io/tidemark/it/upgrade");
    Path snapshot = resources.resolve(DataDirArchiveTest.snapshotName(Build.current().version()));
    assertFalse(Files.exists(snapshot), snapshot + " exists; a release's data never changes");
    Path archive = resources.resolve(DataDirArchiveTest.archiveName(LEVEL));
    if (Files.notExists(archive)) {
      writeArchive(recorded, archive);
    }
    DataDirArchiveTest.unzip(Files.readAllBytes(archive), unpacked);
    try (Member member = DataDirArchiveTest.start(unpacked)) {
      run(member, "snapshot save " + snapshot + " --user=root:root");
    }
  }

  private static void writeArchive(Path dataDir, Path archive) throws Exception {
    byte[] zip = record(dataDir);
    try (ZipInputStream entries = new ZipInputStream(new ByteArrayInputStream(zip))) {
      for (ZipEntry entry = entries.getNextEntry(); entry != null; entry = entries.getNextEntry()) {
        String content = new String(entries.readAllBytes(), ISO_8859_1);
        assertTrue(
            !entry.getName().endsWith(".sst") || content.contains("host.identitylocalhost"),
            entry + " contains the host name; use the command in this class's Javadoc");
      }
    }
    Files.write(archive, zip, StandardOpenOption.CREATE_NEW);
  }

  /** Runs a member in an empty directory, and returns that directory as a ZIP file. */
  static byte[] record(Path dataDir) throws Exception {
    ArchiveFixture backup = DataDirArchiveTest.backupIn(dataDir);
    String[] flags =
        Stream.concat(Stream.of(backup.memberFlags()), Stream.of("--snapshot-count=10"))
            .toArray(String[]::new);
    try (Member member = DataDirArchiveTest.start(dataDir, flags)) {
      run(member, "put a 1", "put a 2", "put b 1", "put a 3", "del b", "compaction --physical 3");
      grantLease(member, 1, 3600);
      run(member, "put leased/1 x --lease=1", "user add root:root", "user grant-role root root");
      run(member, "role add reader", "role grant-permission reader read a");
      run(member, "user add alice:alice", "user grant-role alice reader");
      run(member, "quota set leased/ --keys=2");
      backup.awaitRevision(7);
      Await.until("a snapshot", Duration.ofSeconds(60), () -> hasSnapshot(dataDir));
    }
    // The following changes are only in the Raft log.
    try (Member member = DataDirArchiveTest.start(dataDir, backup.memberFlags())) {
      grantLease(member, 2, 7200);
      run(member, "put leased/2 y --lease=2", "quota set b --bytes=1MiB");
      run(member, "role add writer", "role grant-permission writer readwrite b");
      run(member, "user add bob:bob", "user grant-role bob writer", "auth enable");
      run(member, "put a 4 --user=root:root");
      backup.awaitRevision(9);
      member.abort();
    }
    byte[] zip = zip(dataDir);

    Path stores = dataDir.resolve("member/kv");
    Path current = stores.resolve(Files.readString(stores.resolve("CURRENT")).strip());
    try (MvccStore store = MvccStore.open(current, MvccLimits.defaults())) {
      assertEquals(7, store.revision(), "the store must lack the end of the Raft log");
    }
    return zip;
  }

  private static void run(Member member, String... commands) {
    for (String command : DataDirArchiveTest.withLargeValues(commands)) {
      Result result = DataDirArchiveTest.tidemarkctl(member).with(command.split(" ")).run();
      assertEquals(0, result.exitCode(), result::describe);
    }
  }

  private static void grantLease(Member member, long id, long ttlSeconds) {
    try (MemberClient client = MemberClient.connect(member.clientPorts().get(0))) {
      var unused =
          client
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build());
    }
  }

  private static boolean hasSnapshot(Path dataDir) {
    try (Stream<Path> paths = Files.walk(dataDir.resolve("member/raft"))) {
      return paths.anyMatch(path -> path.toString().matches(".*/sm/checkpoint-\\d+_\\d+"));
    } catch (IOException e) {
      return false;
    }
  }

  /** Leaves out RocksDB's info logs and the lock files, which name the machine or the process. */
  private static byte[] zip(Path dataDir) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes);
        Stream<Path> paths = Files.walk(dataDir).skip(1)) {
      for (Path path : paths.sorted().toList()) {
        String name = dataDir.relativize(path).toString();
        if (Files.isDirectory(path)) {
          zip.putNextEntry(new ZipEntry(name + "/"));
        } else if (!name.matches(".*(/LOG(\\.old\\.\\d+)?|\\.lock)")) {
          String content = Files.readString(path, ISO_8859_1);
          assertFalse(content.contains(dataDir.toString()), name + " contains a path");
          zip.putNextEntry(new ZipEntry(name));
          Files.copy(path, zip);
        }
      }
    }
    return bytes.toByteArray();
  }
}
