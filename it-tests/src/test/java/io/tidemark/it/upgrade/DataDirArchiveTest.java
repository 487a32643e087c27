package io.tidemark.it.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.it.backup.ArchiveFixture;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.server.Member;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts a member on the data directory that was checked in for each released feature level, and on
 * one that this build writes. Each is that of a killed single member: revisions up to 7 are in the
 * store, and later changes only in the Raft log. It comes with an encrypted continuous backup of
 * the same changes. Each release has also saved a snapshot file of them. {@link
 * DataDirArchiveGenerator} writes the files of a new release.
 */
@Tag("slow")
final class DataDirArchiveTest {
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});
  private static final String DENIED = "PERMISSION_DENIED etcdserver: permission denied";

  @Test
  void readsTheDataOfThisBuild(@TempDir Path directory) throws Exception {
    Path written = Files.createDirectory(directory.resolve("written"));
    byte[] archive = DataDirArchiveGenerator.record(written);
    int level = SupportedLevels.IMPLEMENTED.max().number();
    assertReads(archive, level, directory.resolve("unpacked"));
  }

  static IntStream releasedLevels() throws IOException {
    return Build.releases().stream().mapToInt(Build.Release::maxLevel).distinct();
  }

  @ParameterizedTest(name = "level {0}", allowZeroInvocations = true)
  @MethodSource("releasedLevels")
  void readsTheDataOfARelease(int level, @TempDir Path directory) throws Exception {
    assertReads(resource(archiveName(level)), level, directory);
  }

  /** The data directories of 0.4.0 have an older format, so its snapshot file is the way up. */
  static Stream<Arguments> releases() throws IOException {
    return Stream.concat(
        Stream.of(Arguments.of("0.4.0", 1)),
        Build.releases().stream().map(r -> Arguments.of(r.version(), r.maxLevel())));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  void restoresTheSnapshotOfARelease(String version, int level, @TempDir Path directory)
      throws Exception {
    Path file = Files.write(directory.resolve("snapshot.db"), resource(snapshotName(version)));
    Path dataDir = directory.resolve("restored");
    Result restored =
        TidemarkctlRunner.of("snapshot", "restore", file.toString(), "--data-dir=" + dataDir).run();
    assertEquals(0, restored.exitCode(), restored::describe);
    assertServesTheRecordedState(dataDir, level);
  }

  private static byte[] resource(String name) throws IOException {
    try (InputStream content = DataDirArchiveTest.class.getResourceAsStream(name)) {
      assertNotNull(content, name + " is missing; see DataDirArchiveGenerator");
      return content.readAllBytes();
    }
  }

  private static void assertReads(byte[] archive, int level, Path directory) throws Exception {
    unzip(archive, directory);
    Path dataDir = directory.resolve("restored");
    Result restored =
        backupIn(directory)
            .run("restore", "--latest", "--bump-revision=0", "--data-dir=" + dataDir);
    assertEquals(0, restored.exitCode(), restored::describe);
    assertServesTheRecordedState(dataDir, level);
    assertServesTheRecordedState(directory, level);
  }

  private static void assertServesTheRecordedState(Path dataDir, int level) throws Exception {
    try (Member member = start(dataDir);
        MemberClient anonymous = MemberClient.connect(member.clientPorts().get(0))) {
      MemberClient root = anonymous.login("root", "root");
      assertKeysAndHistory(root);
      HashKVResponse hash = root.hashKv(0).orThrow();
      assertEquals(9, hash.getHashRevision());
      assertEquals(3, hash.getCompactRevision());
      assertEquals(-1267876426, hash.getHash());
      assertLease(root, 1, 3600);
      assertLease(root, 2, 7200);
      assertAuthors(member);
      if (level >= 2) {
        assertQuotas(member);
      }

      assertEquals(
          List.of("alice", "bob", "root"),
          root.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList());
      assertEquals(
          "INVALID_ARGUMENT etcdserver: user name is empty", anonymous.get("a").describe());
      MemberClient alice = anonymous.login("alice", "alice");
      assertEquals(1, alice.get("a").orThrow().getCount());
      assertEquals(DENIED, alice.put("a", "5").describe());
      MemberClient bob = anonymous.login("bob", "bob");
      assertEquals(DENIED, bob.get("a").describe());
      assertEquals(10, bob.put("b", "2").orThrow().getHeader().getRevision());
    }
  }

  private static void assertKeysAndHistory(MemberClient client) {
    assertEquals(
        withLargeValues(
            "a=4 create=2 mod=9 version=4 lease=0",
            "leased/1=x create=7 mod=7 version=1 lease=1",
            "leased/2=y create=8 mod=8 version=1 lease=2"),
        keysAt(client, 0));
    assertEquals(
        withLargeValues(
            "a=2 create=2 mod=3 version=2 lease=0", "b=1 create=4 mod=4 version=1 lease=0"),
        keysAt(client, 4));
    assertEquals(
        "OUT_OF_RANGE etcdserver: mvcc: required revision has been compacted",
        client.range(allKeys(2)).describe());
    try (WatchProbe watch = client.watch()) {
      watch.create(ReplicaStates.watchAllFrom(4));
      watch.awaitRevision(0, 9);
      assertEquals(
          withLargeValues(
              "PUT b=1 create=4 mod=4 version=1 lease=0",
              "PUT a=3 create=2 mod=5 version=3 lease=0",
              "DELETE b= create=0 mod=6 version=0 lease=0",
              "PUT leased/1=x create=7 mod=7 version=1 lease=1",
              "PUT leased/2=y create=8 mod=8 version=1 lease=2",
              "PUT a=4 create=2 mod=9 version=4 lease=0"),
          watch.events(0).stream().map(e -> e.getType() + " " + describe(e.getKv())).toList());
    }
  }

  private static void assertAuthors(Member member) {
    TidemarkctlRunner root = tidemarkctl(member).with("--user=root:root");
    assertLinesMatch(
        List.of(
            "REVISION +TIME +USER .*", "9 +\\S+Z +\"root\" .*", "5 +\\S+Z +- .*", "3 +\\S+Z +- .*"),
        root.with("history", "a", "--keys-only").run().out().lines().toList());
  }

  private static void assertQuotas(Member member) {
    TidemarkctlRunner list = tidemarkctl(member).with("--user=root:root", "quota", "list");
    // A restored member counts the usage in the background.
    Await.until("the usage", Duration.ofSeconds(60), () -> !list.run().out().contains("counting"));
    assertEquals(
        List.of(
            "PREFIX USED LIMIT HISTORY KEYS KEY LIMIT",
            "\"b\" 8.1 KiB 1 MiB 8.1 KiB 0 -",
            "\"leased/\" 258 B - 0 B 2 2"),
        list.run().out().lines().map(line -> line.replaceAll(" +", " ")).toList());
  }

  private static void assertLease(MemberClient client, long id, long ttlSeconds) {
    LeaseTimeToLiveResponse lease =
        client
            .lease()
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    assertEquals(ttlSeconds, lease.getGrantedTTL());
    assertEquals(List.of(ByteString.copyFromUtf8("leased/" + id)), lease.getKeysList());
  }

  private static List<String> keysAt(MemberClient client, long revision) {
    return client.range(allKeys(revision)).orThrow().getKvsList().stream()
        .map(DataDirArchiveTest::describe)
        .toList();
  }

  private static RangeRequest allKeys(long revision) {
    return RangeRequest.newBuilder()
        .setKey(ALL_KEYS)
        .setRangeEnd(ALL_KEYS)
        .setRevision(revision)
        .build();
  }

  private static String describe(KeyValue kv) {
    return "%s=%s create=%d mod=%d version=%d lease=%d"
        .formatted(
            kv.getKey().toStringUtf8(),
            kv.getValue().toStringUtf8(),
            kv.getCreateRevision(),
            kv.getModRevision(),
            kv.getVersion(),
            kv.getLease());
  }

  /**
   * Pads the values of the keys {@code a} and {@code b} in commands or results. They are then large
   * enough to be stored separately.
   */
  static List<String> withLargeValues(String... lines) {
    String padding = "x".repeat(8 << 10);
    return Stream.of(lines).map(line -> line.replaceAll("\\b[ab][= ]\\d", "$0" + padding)).toList();
  }

  static TidemarkctlRunner tidemarkctl(Member member) {
    return TidemarkctlRunner.of("--endpoints=127.0.0.1:" + member.clientPorts().get(0))
        .with("--dial-timeout=30s", "--command-timeout=30s");
  }

  static ArchiveFixture backupIn(Path directory) throws IOException {
    return ArchiveFixture.create(directory.resolve("backup").toString(), directory);
  }

  static String archiveName(int level) {
    return "level-" + level + ".zip";
  }

  static String snapshotName(String version) {
    return "snapshot-" + version + ".db";
  }

  /**
   * Starts a single member on free ports, and waits until it is at the highest feature level. It
   * advertises the default URLs, which nothing dials.
   */
  static Member start(Path dataDir, String... moreFlags) throws Exception {
    List<String> flags = new ArrayList<>(List.of(moreFlags));
    flags.add("--data-dir=" + dataDir);
    flags.add("--listen-client-urls=http://127.0.0.1:0");
    flags.add("--advertise-client-urls=http://localhost:2379");
    flags.add("--listen-peer-urls=http://127.0.0.1:0");
    flags.add("--bcrypt-cost=4");
    ConfigResult result = MemberConfigReader.read(flags.toArray(String[]::new), Map.of());
    Member member = Member.start(assertInstanceOf(ConfigResult.Valid.class, result).config());
    member.ready().get();
    Await.until(
        "the highest feature level",
        Duration.ofSeconds(60),
        () ->
            member
                .raft()
                .store()
                .clusterVersion()
                .level()
                .equals(SupportedLevels.IMPLEMENTED.max()));
    return member;
  }

  static void unzip(byte[] archive, Path directory) throws IOException {
    Files.createDirectories(directory);
    try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(archive))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(directory.resolve(entry.getName()));
        } else {
          Files.copy(zip, directory.resolve(entry.getName()));
        }
      }
    }
  }
}
