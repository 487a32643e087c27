package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveObject;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

/** Provokes an error at startup, follows its remedy, and checks the data of the member. */
@Timeout(120)
@Tag("slow")
@Tag("openssl")
final class StartupRemediesTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  /** Holds a data directory and its archive, in which the key has version 2. */
  @TempDir static Path original;

  private static String peerUrl;

  @TempDir Path home;

  @BeforeAll
  static void writeTwice() throws Exception {
    peerUrl = "http://127.0.0.1:" + FreePorts.take();
    try (SingleMemberCluster server =
        start(original, "--backup-url=@archive --backup-interval=100ms")) {
      awaitArchived(1);
      for (int write = 0; write < 2; write++) {
        long revision =
            KVGrpc.newBlockingStub(server.channel)
                .put(PutRequest.newBuilder().setKey(KEY).build())
                .getHeader()
                .getRevision();
        awaitArchived(revision);
      }
    }
  }

  /** In flags, {@code @} stands for the directory in which the commands run. */
  @ParameterizedTest(name = "{2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # Damage | Flags | Remedy in the error | Command | Other flags | Version of the key
          | --data-dir=@data/member | Set --data-dir to its parent | | | 2
          mv data/member/metadata . | | put that file back | mv metadata data/member | | 2
          echo etcd >data/member/snap/db | | Move either | mv data/member/snap . | | 2
          cp data/member/metadata . && echo >data/member/metadata | | restore the exact same files | mv metadata data/member | | 2
          mkdir log && touch log/0-0.wal | --data-dir=@new --wal-dir=@log | use an empty --wal-dir | | --data-dir=@new --wal-dir=@empty | 0
          | --audit-log-path=@logs/audit | an existing, writable directory | mkdir logs | --audit-log-path=@logs/audit | 2
          echo short >key | --backup-url=@b --backup-key-file=@key | openssl rand -base64 32 | openssl rand -base64 32 >key | --backup-url=@b --backup-key-file=@key | 2
          | --backup-url=gs://b | use a directory | | --backup-url=@b | 2
          mkdir -p old/proxy && touch old/proxy/cluster | --data-dir=@old | Use an empty one | | --data-dir=@new | 0
          rm data/member/metadata | | use another --data-dir | | --data-dir=@new | 0
          | --auto-tls --listen-client-urls=http://127.0.0.1:0,https://127.0.0.2:0 --tls-max-version=TLS1.2 --cipher-suites=TLS_RSA_WITH_RC4_128_SHA | add an ECDHE suite with GCM | | --auto-tls --listen-client-urls=http://127.0.0.1:0,https://127.0.0.2:0 --tls-max-version=TLS1.2 --cipher-suites=TLS_RSA_WITH_RC4_128_SHA,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 | 2
          rm -r data && mkdir typo | --restore-url=@typo | check its URL | | --restore-url=@archive | 2
          """)
  void theRemedyWorks(ArgumentsAccessor row) throws Exception {
    shell("cp -a '" + original + "'/* .");
    shell(row.getString(0));
    assertRejected(row.getString(1), Objects.requireNonNull(row.getString(2)));
    shell(row.getString(3));
    assertVersion(Objects.requireNonNull(row.getInteger(5)), row.getString(4));
  }

  @Test
  void aSymbolicLinkLeadsToAPathThatRocksDbCannotOpen() throws Exception {
    assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")), "needs a UTF-8 locale");
    Path wave = Files.createDirectory(home.resolve(Character.toString(0x1F30A)));
    assertRejected("--data-dir=" + wave, "or a symbolic link to this one");
    Files.createSymbolicLink(home.resolve("data"), wave);
    shell("cp -a '" + original + "'/data/* data/");
    assertVersion(2, null);
  }

  @Test
  void aRestoreSucceedsOnceTheDamagedSegmentIsDeleted() throws Exception {
    shell("cp -a '" + original + "'/archive .");
    Path segment = home.resolve("archive").resolve(archived(3).orElseThrow().name());
    Files.write(segment, new byte[(int) Files.size(segment)]);
    String flags = "--restore-url=@archive --restore-to-revision=2";
    assertRejected(flags, "delete it from the archive");
    Files.delete(segment);
    assertVersion(1, flags);
  }

  private static void awaitArchived(long revision) {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (archived(revision).isEmpty()) {
      assertTrue(System.nanoTime() - deadline < 0, "revision " + revision + " was never archived");
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
  }

  private static Optional<ArchiveObject> archived(long revision) {
    try (Archive archive = Archive.open(original.resolve("archive").toString(), null)) {
      return archive.timelines().isEmpty()
          ? Optional.empty()
          : archive
              .catalog(null, "")
              .objects()
              .filter(object -> object.revision() == revision)
              .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertRejected(@Nullable String flags, String remedy) {
    Exception error = assertThrows(Exception.class, () -> start(home, flags).close());
    assertTrue(String.valueOf(error.getMessage()).contains(remedy), error::toString);
  }

  private void assertVersion(int version, @Nullable String flags) throws Exception {
    try (SingleMemberCluster server = start(home, flags)) {
      assertEquals(
          version,
          KVGrpc.newBlockingStub(server.channel)
              .range(RangeRequest.newBuilder().setKey(KEY).build())
              .getKvsList()
              .stream()
              .mapToLong(kv -> kv.getVersion())
              .sum());
    }
  }

  private static SingleMemberCluster start(Path home, @Nullable String flags) throws Exception {
    String[] extra = flags == null ? new String[0] : flags.replace("@", home + "/").split(" ", -1);
    return SingleMemberCluster.start(
        SingleMemberCluster.config("lone", peerUrl, home.resolve("data"), List.of(), extra));
  }

  private void shell(@Nullable String command) throws Exception {
    if (command != null) {
      ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).directory(home.toFile());
      assertEquals(0, shell.start().waitFor(), command);
    }
  }
}
