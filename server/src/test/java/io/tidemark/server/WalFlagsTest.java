package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code --wal-dir} and {@code --unsafe-no-fsync}. */
@Timeout(120)
@Tag("slow")
final class WalFlagsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final int PUTS = 20;

  @TempDir Path home;
  private Path data;
  private Path wal;
  private String peerUrl;

  @BeforeEach
  void chooseDirectories() throws Exception {
    data = home.resolve("data");
    wal = home.resolve("wal");
    peerUrl = "http://127.0.0.1:" + FreePorts.take();
  }

  @Test
  void theRaftLogIsInTheWalDirectoryAndNoOtherIsAccepted() throws Exception {
    try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
      put(server);
    }
    assertEquals(List.of(), segments(data));
    assertEquals(1, segments(wal).size());

    assertRejected("start it with --wal-dir=" + wal);
    assertRejected("does not contain the Raft log", "--wal-dir=" + home.resolve("empty"));
    assertRejected(
        "does not contain the Raft log",
        "--wal-dir=" + home.resolve("empty"),
        "--force-new-cluster");
    assertRejected(
        "already contains a Raft log", "--wal-dir=" + wal, "--data-dir=" + home.resolve("new"));

    Path moved = Files.move(wal, home.resolve("moved"));
    assertRejected("does not contain the Raft log", "--wal-dir=" + wal);
    try (SingleMemberCluster server = start("--wal-dir=" + moved)) {
      assertEquals(1, version(server));
      put(server);
    }
    assertVersion(2, "--wal-dir=" + moved, "--force-new-cluster");
    assertEquals(List.of(), segments(data));

    data = home.resolve("new");
    assertRejected("remove that log to start without it", "--wal-dir=" + moved);
    shell("rm -r moved/*");
    start("--wal-dir=" + moved).close();
  }

  @Test
  void aCopyOfTheDataDirectoryCannotUseTheLogOfARunningMember() throws Exception {
    Path copy = home.resolve("copy");
    try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
      put(server);
    }
    assertEquals(
        0, new ProcessBuilder("cp", "-a", data.toString(), copy.toString()).start().waitFor());
    try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
      for (String force : List.of("--force-new-cluster=false", "--force-new-cluster")) {
        IOException rejection =
            assertThrows(
                IOException.class,
                () -> SingleMemberCluster.start(copy, "--wal-dir=" + wal, force).close());
        assertTrue(
            String.valueOf(rejection.getMessage()).contains("is locked by a running member"),
            rejection::toString);
      }
      // A member with different IDs uses its own subdirectory.
      try (SingleMemberCluster other =
          SingleMemberCluster.start(home.resolve("other"), "--wal-dir=" + wal)) {
        put(other);
      }
      put(server);
      server.member.abort();
    }

    // While the original is stopped, the copy is the same member with an older store.
    try (SingleMemberCluster server = SingleMemberCluster.start(copy, "--wal-dir=" + wal)) {
      assertEquals(2, version(server));
      put(server);
      assertRejected("is locked by a running member", "--wal-dir=" + wal);
    }
    try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
      assertEquals(3, version(server));
    }

    // --force-new-cluster discards the log, so its entries then exist only in the original's store.
    start("--wal-dir=" + wal, "--force-new-cluster").close();
    assertRejected("entries between them are missing", "--wal-dir=" + wal, "--data-dir=" + copy);
  }

  /** The original has acknowledged a write since the copy, which must not be lost. */
  @ParameterizedTest
  @CsvSource({
    "cp -rL data copy, holds a copy of the Raft log",
    "cp -a data copy, start it with --wal-dir",
    // As rsync -r does, this skips the link.
    "cp -a data copy && find copy -type l -delete, 'if the member has a --wal-dir, set that flag'"
  })
  void aCopyOfTheDataDirectoryStartsOnlyOnTheLatestLog(String copy, String errorWithoutFlag)
      throws Exception {
    copyBetweenTwoWrites(copy);
    assertRejected(errorWithoutFlag);
    assertRejected("Raft log", "--force-new-cluster");
    assertRejected("Raft log", "--wal-dir=" + home.resolve("unmounted"));
    if (copy.contains("-rL")) {
      shell(commands(assertRejected(errorWithoutFlag, "--wal-dir=" + wal)).get(0));
    }
    assertVersion(2, "--wal-dir=" + wal);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSingleMemberClusterReturnsToACopyByTheCommandsInTheErrors(boolean withFlag)
      throws Exception {
    wal = home.resolve("the member's log"); // the commands have to quote this
    copyBetweenTwoWrites("cp -rL data copy");
    String[] flags = withFlag ? new String[] {"--wal-dir=" + wal} : new String[0];
    shell(commands(assertRejected("holds a copy of the Raft log", flags)).get(1));
    if (withFlag) {
      String error = assertRejected("is in the data directory", flags);
      shell(error.substring(error.indexOf("mkdir ")));
    }
    assertVersion(1, flags);
  }

  @Test
  void aCopyOfTheWalDirectoryIsUsedOnlyAfterTheCommandInTheError() throws Exception {
    copyBetweenTwoWrites("cp -a data copy && cp -a wal wal-copy && cp -rL data flat");
    String flag = "--wal-dir=" + home.resolve("wal-copy");
    assertRejected("start with --wal-dir=" + wal, flag, "--data-dir=" + home.resolve("data"));
    try (SingleMemberCluster original =
        start("--wal-dir=" + wal, "--data-dir=" + home.resolve("data"))) {
      assertEquals(2, version(original));
      Executable flat =
          () -> SingleMemberCluster.start(home.resolve("flat"), "--wal-dir=" + wal).close();
      String error = String.valueOf(assertThrows(IOException.class, flat).getMessage());
      assertTrue(error.contains("is locked by a running member"), error);
    }
    shell(commands(assertRejected("may lack later writes", flag)).get(0));
    assertVersion(1, flag);
  }

  /** Runs the command while the member is stopped, and makes the copy the data directory. */
  private void copyBetweenTwoWrites(String command) throws Exception {
    for (int write = 1; write <= 2; write++) {
      try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
        put(server);
      }
      if (write == 1) {
        shell(command);
      }
    }
    data = home.resolve("copy");
  }

  private void assertVersion(long expected, String... flags) throws Exception {
    try (SingleMemberCluster server = start(flags)) {
      assertEquals(expected, version(server));
    }
  }

  private static List<String> commands(String error) {
    return error.lines().filter(line -> line.startsWith("  ")).toList();
  }

  private void shell(String command) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).directory(home.toFile());
    assertEquals(0, shell.start().waitFor(), command);
  }

  @Test
  void anExistingRaftLogIsMovedByTheCommandInTheError() throws Exception {
    wal = data.resolve("wal"); // must not be mistaken for etcd's WAL directory
    try (SingleMemberCluster server = start()) {
      put(server);
    }
    String error = assertRejected("is in the data directory", "--wal-dir=" + wal);
    shell(error.substring(error.indexOf("mkdir ")));
    try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
      assertEquals(1, version(server));
    }
    assertEquals(List.of(), segments(data.resolve("member")));
  }

  @Test
  void directoryNamesMayContainAnyPunctuation() throws Exception {
    String name = "a, b ${user.name} %41 #;=:*?[]{}'\"\\";
    data = home.resolve(name + " data");
    wal = home.resolve(name + " wal");
    for (int run = 1; run <= 2; run++) {
      try (SingleMemberCluster server = start("--wal-dir=" + wal)) {
        put(server);
        assertEquals(run, version(server));
      }
    }
    try (Stream<Path> children = Files.list(home)) {
      assertEquals(List.of(data, wal), children.sorted().toList());
    }
  }

  @Test
  void unsafeNoFsyncSkipsTheFsyncOfEachWrite() throws Exception {
    assertEquals(0, segmentFsyncs("--unsafe-no-fsync"));
    assertTrue(segmentFsyncs("--unsafe-no-fsync=false") >= PUTS);
  }

  private long segmentFsyncs(String flag) throws Exception {
    Path events = home.resolve("events.jfr");
    try (SingleMemberCluster server = start(flag);
        Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      for (int i = 0; i < PUTS; i++) {
        put(server);
      }
      recording.stop();
      recording.dump(events);
    }
    return RecordingFile.readAllEvents(events).stream()
        .map(event -> String.valueOf(event.getString("path")))
        .filter(path -> path.startsWith(data.toString()) && path.contains("log_inprogress"))
        .count();
  }

  private String assertRejected(String expected, String... flags) {
    String message =
        String.valueOf(assertThrows(IOException.class, () -> start(flags).close()).getMessage());
    assertTrue(message.contains(expected), message);
    return message;
  }

  /** Starts the member with a fixed peer URL, and therefore a fixed member ID. */
  private SingleMemberCluster start(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--listen-peer-urls=" + peerUrl);
    all.add("--initial-advertise-peer-urls=" + peerUrl);
    all.add("--initial-cluster=lone=" + peerUrl);
    return SingleMemberCluster.start(data, all.toArray(String[]::new));
  }

  private static void put(SingleMemberCluster server) {
    KVGrpc.newBlockingStub(server.channel).put(PutRequest.newBuilder().setKey(KEY).build());
  }

  private static long version(SingleMemberCluster server) {
    return KVGrpc.newBlockingStub(server.channel)
        .range(RangeRequest.newBuilder().setKey(KEY).build())
        .getKvs(0)
        .getVersion();
  }

  /** Lists the Raft log segments under a directory, without following symbolic links. */
  private static List<Path> segments(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.getFileName().toString().startsWith("log_")).toList();
    }
  }
}
