package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a cluster whose peer URLs are Unix domain sockets. */
@Timeout(120)
@Tag("slow")
final class UnixSocketPeersTest {
  private static final List<String> NAMES = List.of("a", "b", "c");
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path directory;
  private final List<SingleMemberCluster> members = new ArrayList<>();

  @AfterEach
  void stopAndAwaitTheEndOfTheEventLoops() throws InterruptedException {
    members.forEach(SingleMemberCluster::close);
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith("tidemark-peer-unix")) {
        thread.join(60_000);
        assertFalse(thread.isAlive(), thread.getName());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"unix, false", "unixs, true"})
  void threeMembersReplicateAndOneRestartsOverItsStaleSocket(String scheme, boolean tls)
      throws Exception {
    for (String name : NAMES) {
      members.add(SingleMemberCluster.launch(config(scheme, name, tls)));
    }
    for (SingleMemberCluster started : members) {
      started.member.ready().get();
    }
    put(members.get(0), "first");
    for (SingleMemberCluster reader : members) {
      assertEquals("first", get(reader));
    }

    // Restart a follower, so that no election interrupts the next put.
    int follower = members.get(0).member.isLeader() ? 1 : 0;
    String name = NAMES.get(follower);
    members.remove(follower).close();
    assertFalse(Files.exists(socket(name)));
    listen(socket(name)).close(); // leaves a stale socket file, as a killed process does
    put(members.get(0), "second");

    SingleMemberCluster restarted = SingleMemberCluster.start(config(scheme, name, tls));
    members.add(restarted);
    assertEquals("second", get(restarted));
    put(restarted, "third");
    for (SingleMemberCluster reader : members) {
      assertEquals("third", get(reader));
    }
  }

  @Test
  void aMemberOnASocketAndOneOnTcpFormACluster() throws Exception {
    String unix = "unix://" + socket("a");
    String tcp = "http://127.0.0.1:" + FreePorts.take();
    for (MemberConfig config :
        List.of(
            SingleMemberCluster.config("a", unix, directory.resolve("a"), List.of("b=" + tcp)),
            SingleMemberCluster.config("b", tcp, directory.resolve("b"), List.of("a=" + unix)))) {
      members.add(SingleMemberCluster.launch(config));
    }
    for (SingleMemberCluster writer : members) {
      writer.member.ready().get();
      put(writer, writer.member.name());
      for (SingleMemberCluster reader : members) {
        reader.member.ready().get();
        assertEquals(writer.member.name(), get(reader));
      }
    }
  }

  @Test
  void socketInUseAndRegularFileAreNotReplaced() throws Exception {
    try (ServerSocketChannel unused = listen(socket("a"))) {
      assertCannotListen("a");
    }
    Files.writeString(socket("b"), "kept");
    assertCannotListen("b");
    assertEquals("kept", Files.readString(socket("b")));
  }

  private void assertCannotListen(String name) {
    assertEquals(
        "cannot listen for peers on " + socket(name) + ": Address already in use",
        assertThrows(
                IOException.class, () -> SingleMemberCluster.launch(config("unix", name, false)))
            .getMessage());
  }

  private MemberConfig config(String scheme, String name, boolean tls) {
    List<String> others =
        NAMES.stream()
            .filter(other -> !other.equals(name))
            .map(other -> other + "=" + scheme + "://" + socket(other))
            .toList();
    String url = scheme + "://" + socket(name);
    return SingleMemberCluster.config(
        name, url, directory.resolve(name), others, "--peer-auto-tls=" + tls);
  }

  private Path socket(String name) {
    return directory.resolve(name + ".sock");
  }

  private static ServerSocketChannel listen(Path path) throws IOException {
    return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(path));
  }

  private static void put(SingleMemberCluster through, String value) {
    var unused =
        KVGrpc.newBlockingStub(through.channel)
            .put(
                PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static String get(SingleMemberCluster from) {
    return KVGrpc.newBlockingStub(from.channel)
        .range(RangeRequest.newBuilder().setKey(KEY).build())
        .getKvs(0)
        .getValue()
        .toStringUtf8();
  }
}
