package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a start that fails because of a wrong flag leaves no state that would override the
 * corrected flags.
 */
@Timeout(120)
@Tag("slow")
final class FailedFirstStartTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cannot listen on        | --listen-client-urls=http://BUSY
          cannot listen on        | --listen-client-http-urls=http://BUSY
          cannot listen on        | --listen-metrics-urls=http://BUSY
          cannot listen on        | --listen-client-urls=http://FREE --listen-metrics-urls=http://FREE
          cannot listen on        | --listen-client-urls=http://192.0.2.1:2379
          cannot listen for peers | --listen-peer-urls=http://BUSY
          cannot listen for peers | --listen-client-urls=http://FREE --listen-peer-urls=http://FREE
          junk                    | --listen-client-urls=https://FREE --cert-file=JUNK --key-file=JUNK
          junk                    | --listen-peer-urls=https://FREE --initial-advertise-peer-urls=https://FREE --initial-cluster=lone=https://FREE --peer-cert-file=JUNK --peer-key-file=JUNK
          junk                    | --auth-token=jwt,sign-method=RS256,priv-key=JUNK.absent
          junk                    | --wal-dir=JUNK/wal
          lists no other member   | --initial-cluster-state=existing
          """)
  void writesNoMemberDirectory(String error, String flags) throws Exception {
    Path junk = Files.writeString(home.resolve("junk"), "junk");
    Path data = home.resolve("data");
    try (ServerSocket busy = busyPort()) {
      String[] resolved =
          flags
              .replace("BUSY", "127.0.0.1:" + busy.getLocalPort())
              .replace("FREE", "127.0.0.1:" + FreePorts.take())
              .replace("JUNK", junk.toString())
              .split(" ");
      assertStartFails(error, SingleMemberCluster.config(data, List.of(), resolved));
    }
    assertFalse(Files.exists(data.resolve("member")));
  }

  @Test
  void failedStartDoesNotCreateSingleMemberCluster() throws Exception {
    List<MemberConfig> configs = SingleMemberCluster.twoMemberConfigs(home);
    Path data = configs.get(0).dataDir();
    String peerUrl = configs.get(0).urls().advertisePeer().get(0).toString();
    for (String force : List.of("--force-new-cluster=false", "--force-new-cluster")) {
      try (ServerSocket busy = busyPort()) {
        String clientUrl = "--listen-client-urls=http://127.0.0.1:" + busy.getLocalPort();
        assertStartFails(
            "cannot listen on",
            SingleMemberCluster.config("a", peerUrl, data, List.of(), clientUrl, force));
      }
      try (SingleMemberCluster a = SingleMemberCluster.launch(configs.get(0));
          SingleMemberCluster b = SingleMemberCluster.launch(configs.get(1))) {
        for (SingleMemberCluster server : List.of(a, b)) {
          server.member.ready().get(60, TimeUnit.SECONDS);
          assertEquals(2, server.member.raft().admin().members().size());
        }
      }
    }
  }

  private static ServerSocket busyPort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private static void assertStartFails(String error, MemberConfig config) {
    IOException failure = assertThrows(IOException.class, () -> Member.start(config).close());
    assertTrue(String.valueOf(failure.getMessage()).contains(error), failure::toString);
  }
}
