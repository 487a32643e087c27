package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Switches a running cluster between http and https peer URLs, as docs/operations/security.md
 * describes.
 */
@Tag("security")
@Tag("long")
class PeerSchemeSwitchIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private String caFlag = "";
  private List<String> tlsFlags = List.of();

  @BeforeEach
  void issueCertificate(@TempDir Path directory) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "matches Tidemark's log messages");
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "test-ca");
    TestCertificateAuthority.Identity identity = ca.issue("member");
    caFlag = "--peer-trusted-ca-file=" + ca.certificate();
    tlsFlags =
        List.of(
            caFlag,
            "--peer-cert-file=" + identity.certificate(),
            "--peer-key-file=" + identity.key(),
            "--peer-client-cert-auth");
  }

  /** The second member has two listeners, and its URL changes without a restart. */
  @Test
  void schemeOfEachUrlDecidesAboutTls() throws Exception {
    ProcessCluster cluster = CLUSTERS.start(ClusterSpec.of(2));
    int tlsPort = PortAllocator.allocate();
    String http = url(cluster, 1, "http");
    String https = "https://127.0.0.1:" + tlsPort;
    restart(cluster, 1, tlsFlags, http + ",https://0.0.0.0:" + tlsPort);
    assertTrue(PeerTlsIT.rejectsPlaintext(tlsPort));

    // The first member has no TLS flags. It does not trust the certificate, and uses the other URL.
    update(cluster, 1, https, http);
    awaitLog(cluster, 0, "a peer URL uses TLS, but this member has no peer TLS flags");
    assertEveryMemberWrites(cluster);
    update(cluster, 1, https);
    awaitLog(cluster, 0, "x509: certificate signed by unknown authority");

    // With the CA alone, it trusts the certificate but has none to present.
    stop(cluster, 0, List.of(caFlag), url(cluster, 0, "http"));
    cluster.member(0).start();
    awaitLog(cluster, 1, "tls: client didn't provide a certificate");

    restart(cluster, 0, tlsFlags, url(cluster, 0, "http"));
    assertEveryMemberWrites(cluster);
    ReplicaStates.assertConsistent(cluster);
  }

  @Test
  void switchesToHttpsAndBackOnTheSamePortsUnderLoad() throws Exception {
    ProcessCluster cluster = CLUSTERS.start(ClusterSpec.of(3));
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Map<String, Long>> acknowledged =
        CompletableFuture.supplyAsync(() -> writeUntil(done, cluster));
    try {
      restartEach(cluster, tlsFlags);
      switchEach(cluster, "https");
      switchEach(cluster, "http");
      restartEach(cluster, List.of());
    } finally {
      done.set(true);
    }
    Map<String, Long> expected = acknowledged.get(1, TimeUnit.MINUTES);
    assertFalse(expected.isEmpty());
    Map<String, Long> stored = new HashMap<>();
    ReplicaStates.assertConsistent(cluster)
        .kvs()
        .forEach(kv -> stored.put(kv.getKey().toStringUtf8(), kv.getModRevision()));
    stored.keySet().retainAll(expected.keySet());
    assertEquals(expected, stored);
  }

  private static void restartEach(ProcessCluster cluster, List<String> flags) {
    for (int i = 0; i < cluster.size(); i++) {
      restart(cluster, i, flags, url(cluster, i, "http"));
      assertEveryMemberWrites(cluster);
    }
  }

  private void switchEach(ProcessCluster cluster, String scheme) throws IOException {
    for (int i = 0; i < cluster.size(); i++) {
      String url = url(cluster, i, scheme);
      update(cluster, i, url);
      assertEveryMemberWrites(cluster);
      stop(cluster, i, tlsFlags, url);
      cluster.awaitLeader(cluster.allBut(i));
      for (int other : cluster.allBut(i)) {
        cluster.client(other).put("quorum", url).orThrow();
      }
      cluster.restart(i);
      assertEveryMemberWrites(cluster);
      assertEquals(
          scheme.equals("https"), PeerTlsIT.rejectsPlaintext(cluster.member(i).spec().peerPort()));
    }
  }

  /** Returns the revision of each acknowledged key. */
  private static Map<String, Long> writeUntil(AtomicBoolean done, ProcessCluster cluster) {
    Map<String, Long> acknowledged = new HashMap<>();
    for (int i = 0; !done.get(); i++) {
      var result = cluster.client(i % cluster.size()).put("key" + i, "v");
      if (result.isSuccess()) {
        acknowledged.put("key" + i, result.orThrow().getHeader().getRevision());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5)); // limits the rate
    }
    return acknowledged;
  }

  private static String url(ProcessCluster cluster, int member, String scheme) {
    return scheme + "://127.0.0.1:" + cluster.member(member).spec().peerPort();
  }

  /** Sends the update to the member that it changes, which must still learn the outcome. */
  private static void update(ProcessCluster cluster, int member, String... urls) {
    MemberClient client = cluster.client(member);
    long id = client.status().orThrow().getHeader().getMemberId();
    var unused =
        ClusterGrpc.newBlockingStub(client.channel())
            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .memberUpdate(
                MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(List.of(urls)).build());
  }

  /** Stops a member and sets the flags of its next start. */
  private static void stop(ProcessCluster cluster, int index, List<String> flags, String listen) {
    MemberProcess member = cluster.member(index);
    member.terminate();
    var unused = member.awaitExit(TIMEOUT);
    List<String> all = new ArrayList<>(flags);
    all.add("--listen-peer-urls=" + listen);
    member.setSpec(member.spec().withInitialCluster(member.spec().initialCluster(), all));
  }

  private static void restart(
      ProcessCluster cluster, int index, List<String> flags, String listen) {
    stop(cluster, index, flags, listen);
    cluster.restart(index);
  }

  private static void assertEveryMemberWrites(ProcessCluster cluster) {
    cluster.clients().forEach(client -> client.put("probe", "v").orThrow());
  }

  private static void awaitLog(ProcessCluster cluster, int member, String text) {
    cluster.member(member).output().awaitLine(text, line -> line.contains(text), TIMEOUT);
  }
}
