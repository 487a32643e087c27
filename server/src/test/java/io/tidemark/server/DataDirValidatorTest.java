package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.member.datadir.EtcdPlaceholders;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a member never bootstraps an empty store next to state that it cannot read. */
@Timeout(120)
final class DataDirValidatorTest {
  @TempDir Path data;

  @ParameterizedTest
  @CsvSource({
    "member/snap/db member/wal/0-0.wal, was written by etcd; nothing",
    "member/snap/db, was written by etcd; nothing",
    "snap/db wal/0-0.wal, was written by etcd; nothing",
    "member/snap/1-1.snap member/wal/0-0.wal, has no v3 backend",
    "wal/0-0.wal, has no v3 backend",
    "proxy/cluster, etcd v2 proxy",
    "conf log, etcd 0.4",
    "member/metadata member/snap/db, both etcd and Tidemark",
    "metadata kv/CURRENT, Set --data-dir to its parent",
    "member.restoring/kv/CURRENT, unfinished restore",
    "member/kv/CURRENT member/metadata.new, member holds [kv]",
    "member/identity member/kv/CURRENT, Run `snapshot save` with that release",
    "member/metadata member/kv/CURRENT, is corrupt or incomplete",
    "member/owner member/founders member/kv/CURRENT, 'member holds [founders, kv, owner]'",
    "member/other, member holds [other]"
  })
  void foreignStateIsRejectedAndUnchanged(String files, String cause) throws Exception {
    create(files.split(" ", -1));
    List<Path> before = tree();
    // With --auto-tls, startup writes certificates before it opens the store.
    MemberConfig config = SingleMemberCluster.config(data, List.of(), "--auto-tls");
    IOException rejection = assertThrows(IOException.class, () -> Member.start(config).close());
    assertTrue(String.valueOf(rejection.getMessage()).contains(cause), rejection::getMessage);
    assertEquals(before, tree());
  }

  @Test
  void etcdsWalInASeparateDirectoryIsRejected() throws Exception {
    create("log/0-0.wal");
    List<Path> before = tree();
    MemberConfig config =
        SingleMemberCluster.config(
            data.resolve("empty"), List.of(), "--wal-dir=" + data.resolve("log"));
    IOException rejection = assertThrows(IOException.class, () -> Member.start(config).close());
    assertTrue(
        String.valueOf(rejection.getMessage()).contains("holds a WAL written by etcd"),
        rejection::getMessage);
    assertEquals(before, tree());
  }

  @Test
  void leftoversOfAnInterruptedFirstStartAreNoState() throws Exception {
    create("member/metadata.pending.new", "member/metadata.new", "lost+found/1", "notes.txt");
    Files.createDirectories(data.resolve("member/raft"));
    SingleMemberCluster.start(data).close();
  }

  @Test
  void everyStartCompletesThePlaceholders() throws Exception {
    SingleMemberCluster.start(data).close();
    Files.move(data.resolve("member/snap/db"), data.resolve("member/snap/db.new"));
    Files.delete(data.resolve("member/wal/README"));
    Files.delete(data.resolve("member/wal"));
    SingleMemberCluster.start(data).close();
    assertTrue(EtcdPlaceholders.isPlaceholder(data.resolve("member/snap/db")));
    assertTrue(Files.isDirectory(data.resolve("member/wal")));
  }

  /** A script that backs up etcd's files has copied only the placeholders. */
  @Test
  void placeholdersAloneAreRejected() throws Exception {
    EtcdPlaceholders.create(data.resolve("member"));
    IOException rejection = assertThrows(IOException.class, () -> SingleMemberCluster.start(data));
    assertTrue(
        String.valueOf(rejection.getMessage()).contains("Restore a file from `snapshot save`"),
        rejection::getMessage);
  }

  private void create(String... files) throws IOException {
    for (String name : files) {
      Path file = data.resolve(name);
      Files.createDirectories(file.resolveSibling(""));
      Files.writeString(file, "x");
    }
  }

  private List<Path> tree() throws IOException {
    try (Stream<Path> all = Files.walk(data)) {
      return all.sorted().toList();
    }
  }
}
