package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.server.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests embedding a {@link Member} directly, without the testkit. docs/guides/embedding.md quotes
 * this code.
 */
@Timeout(120)
@Tag("slow")
class EmbeddedMemberTest {
  @TempDir Path directory;

  private static MemberConfig config(String... flags) {
    ConfigResult read = MemberConfigReader.read(flags, Map.of());
    if (read instanceof ConfigResult.Valid valid) {
      return valid.config();
    }
    throw new IllegalArgumentException(read.toString());
  }

  private MemberConfig defaultConfig() {
    return configFor(directory);
  }

  private static MemberConfig configFor(Path directory) {
    return config(
        "--data-dir=" + directory,
        "--listen-client-urls=http://127.0.0.1:0",
        "--advertise-client-urls=http://127.0.0.1:2379",
        "--listen-peer-urls=http://127.0.0.1:0",
        "--initial-cluster-token=my-program");
  }

  @Test
  void startsEmbeddedMember() throws Exception {
    try (Member member = Member.start(defaultConfig())) {
      member.ready().get(30, TimeUnit.SECONDS);
      URI endpoint = URI.create("http://127.0.0.1:" + member.clientPorts().get(0));
      try (StringKvClient stringKvClient = StringKvClient.connect(List.of(endpoint))) {
        stringKvClient.put("greeting", "hello");
        assertEquals(List.of("hello"), stringKvClient.get("greeting"));
      }
      assertTrue(member.isLeader());
      assertTrue(member.peerPort() > 0);
      assertFalse(member.terminated().isDone());
    }
  }

  @Test
  void closeIsSignaledAndDataSurvivesRestart() throws Exception {
    Member member = Member.start(defaultConfig());
    member.ready().get(30, TimeUnit.SECONDS);
    long id = member.id();
    try (StringKvClient stringKvClient =
        StringKvClient.connect(
            List.of(URI.create("http://127.0.0.1:" + member.clientPorts().get(0))))) {
      stringKvClient.put("kept", "1");
    }
    member.close();
    member.close();
    assertTrue(member.terminated().isDone());
    assertFalse(member.terminated().isCompletedExceptionally());
    try (Member again = Member.start(defaultConfig())) {
      again.ready().get(30, TimeUnit.SECONDS);
      assertEquals(id, again.id());
      try (StringKvClient stringKvClient =
          StringKvClient.connect(
              List.of(URI.create("http://127.0.0.1:" + again.clientPorts().get(0))))) {
        assertEquals(List.of("1"), stringKvClient.get("kept"));
      }
    }
  }

  /**
   * Both members have the same ID, because it is derived from the flags, but they must share no
   * state.
   */
  @Test
  void closingMemberDoesNotAffectAnotherWithSameId() throws Exception {
    try (Member twin = Member.start(configFor(directory.resolve("one")))) {
      twin.ready().get(30, TimeUnit.SECONDS);
      Member member = Member.start(configFor(directory.resolve("other")));
      member.ready().get(30, TimeUnit.SECONDS);
      assertEquals(twin.id(), member.id());
      member.close();
      try (StringKvClient stringKvClient =
          StringKvClient.connect(
              List.of(URI.create("http://127.0.0.1:" + twin.clientPorts().get(0))))) {
        stringKvClient.put("greeting", "hello");
        assertEquals(List.of("hello"), stringKvClient.get("greeting"));
      }
    }
  }

  /**
   * The store and the Raft log are already open when binding the port fails, and must be closed
   * again.
   */
  @Test
  void failedStartReleasesResources() throws Exception {
    Member.start(defaultConfig()).close();
    JvmResourceSnapshot before = JvmResourceSnapshot.capture();
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      MemberConfig config =
          config(
              "--data-dir=" + directory,
              "--listen-client-urls=http://127.0.0.1:" + taken.getLocalPort(),
              "--advertise-client-urls=http://127.0.0.1:2379",
              "--listen-peer-urls=http://127.0.0.1:0",
              "--initial-cluster-token=my-program");
      IOException rejection = assertThrows(IOException.class, () -> Member.start(config));
      assertTrue(
          String.valueOf(rejection.getMessage()).startsWith("cannot listen on"),
          rejection::toString);
    }
    JvmResourceSnapshot.await(
        () -> "leaked threads: " + JvmResourceSnapshot.threadsSince(before),
        () -> JvmResourceSnapshot.threadsSince(before).isEmpty());
    try (Member member = Member.start(defaultConfig())) {
      member.ready().get(30, TimeUnit.SECONDS);
    }
  }
}
