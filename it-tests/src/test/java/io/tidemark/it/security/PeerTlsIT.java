package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.io.Closer;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.OutputLog;
import io.tidemark.tools.process.Product;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that mutual TLS between members works, and that it keeps out peers without a valid
 * certificate.
 */
@Tag("security")
class PeerTlsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The HTTP/2 client connection preface. */
  private static final byte[] HTTP2_PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private static final byte[] EMPTY_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};
  private static final int MAX_PEER_CONNECTIONS = 128;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @TempDir static Path directory;

  private static TestCertificateAuthority ca;
  private static TestCertificateAuthority.Identity revoked;
  private static ProcessCluster cluster;

  /** Each rejected certificate in the tests fails exactly one check: CA, common name or CRL. */
  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "matches Tidemark's log messages");
    ca = new TestCertificateAuthority(directory.resolve("trusted"), "test-ca");
    TestCertificateAuthority.Identity member = ca.issue("member");
    revoked = ca.issue("member");
    cluster =
        CLUSTERS.startEmbedded(
            ClusterSpec.of(3)
                .withPeerTls()
                .flags(flags(ca, member).toArray(String[]::new))
                .flags("--peer-cert-allowed-cn=member", "--peer-crl-file=" + ca.revoke(revoked)));
  }

  @Test
  void mutualTlsSurvivesLeaderKillAndRejectsUntrustedPeer() throws Exception {
    long revision = write(cluster, "before");
    int victim = cluster.awaitLeader();
    cluster.kill(victim);
    cluster.awaitLeader(cluster.allBut(victim));
    MemberClient other = cluster.client(cluster.otherThan(victim));
    other.put("during", "x").orThrow();
    int peerPort = cluster.member(cluster.otherThan(victim)).spec().peerPort();
    assertThrows(IOException.class, () -> handshake(peerPort), "no certificate");
    assertTrue(rejectsPlaintext(peerPort));

    TestCertificateAuthority untrustedCa =
        new TestCertificateAuthority(directory.resolve("foreign"), "test-ca");
    MemberSpec originalSpec = cluster.member(victim).spec();
    assertCannotJoin(cluster, victim, flags(untrustedCa, untrustedCa.issue("member")));
    assertEquals(revision + 1, ReplicaStates.localRevision(other));
    cluster.member(victim).setSpec(originalSpec);
    cluster.restart(victim);
    write(cluster, "after");
    ReplicaStates.assertConsistent(cluster);
  }

  /** The certificate is for 127.0.0.1 and localhost. */
  @Test
  void answersACertificateOnlyAtItsOwnAddressUnlessToldToSkipThat() {
    TestCertificateAuthority.Identity peer = ca.issue("member");
    assertTrue(describesCluster(cluster, peer, "127.0.0.1"));
    assertFalse(describesCluster(cluster, peer, "127.0.0.9"));

    ProcessCluster lenient =
        CLUSTERS.startEmbedded(
            ClusterSpec.of(1)
                .withPeerTls()
                .flags(flags(ca, peer).toArray(String[]::new))
                .flags("--peer-skip-client-san-verification"));
    assertTrue(describesCluster(lenient, peer, "127.0.0.9"));
  }

  /** Without a request message, gRPC's own error is the sign that the call got through. */
  private static boolean describesCluster(
      ProcessCluster target, TestCertificateAuthority.Identity identity, String source) {
    return ExternalCommand.of("curl", "-si", "--http2", "--noproxy", "*", "--interface", source)
        .withArgs("--cacert", ca.certificate().toString(), "--data", "")
        .withArgs("--cert", identity.certificate().toString(), "--key", identity.key().toString())
        .withArgs("-H", "content-type: application/grpc", "-H", "te: trailers")
        .withArgs(target.member(0).spec().peerUrl() + "/tidemark.peer.v1.Discovery/DescribeCluster")
        .run(TIMEOUT)
        .out()
        .contains("grpc-status");
  }

  @Test
  void rejectsPeerWithWrongCommonName() {
    assertRejected(ca.issue("visitor"));
  }

  @Test
  void rejectsPeerWithRevokedCertificate() {
    assertRejected(revoked);
  }

  private static void assertRejected(TestCertificateAuthority.Identity identity) {
    int victim = cluster.otherThan(cluster.awaitLeader());
    cluster.kill(victim);
    MemberSpec originalSpec = cluster.member(victim).spec();
    assertCannotJoin(cluster, victim, flags(ca, identity));
    cluster.member(victim).setSpec(originalSpec);
    cluster.restart(victim);
    ReplicaStates.assertConsistent(cluster);
  }

  @Test
  void peerAutoTlsUsesSelfSignedCertificates() throws Exception {
    ProcessCluster auto =
        CLUSTERS.startEmbedded(ClusterSpec.of(2).withPeerTls().flags("--peer-auto-tls"));
    write(auto, "key");
    ReplicaStates.assertConsistent(auto);
    int peerPort = auto.member(0).spec().peerPort();
    assertTrue(rejectsPlaintext(peerPort));
    assertEquals("O=tidemark", handshake(peerPort).getSubjectX500Principal().getName());
  }

  @Test
  void connectionsWithoutAHandshakeDoNotDisplaceAnOlderOneThatHasHadIt() throws Exception {
    ProcessCluster auto =
        CLUSTERS.startEmbedded(ClusterSpec.of(1).withPeerTls().flags("--peer-auto-tls"));
    int peerPort = auto.member(0).spec().peerPort();
    try (Closer sockets = Closer.create()) {
      SSLSocket member = sockets.register(connect(peerPort));
      exchangeSettings(member);
      Socket oldest = sockets.register(new Socket("127.0.0.1", peerPort));
      for (int i = 0; i < 2 * MAX_PEER_CONNECTIONS; i++) {
        sockets.register(new Socket("127.0.0.1", peerPort));
      }
      assertEquals(-1, oldest.getInputStream().read());

      exchangeSettings(member);
    }
  }

  /** Sends an empty SETTINGS frame, and waits for its acknowledgement, which is empty too. */
  private static void exchangeSettings(Socket socket) throws IOException {
    socket.getOutputStream().write(EMPTY_SETTINGS);
    DataInputStream frames = new DataInputStream(socket.getInputStream());
    int lengthAndType;
    do {
      lengthAndType = frames.readInt();
      frames.skipNBytes(5 + (lengthAndType >>> 8));
    } while (lengthAndType != EMPTY_SETTINGS[3]);
  }

  private static List<String> flags(
      TestCertificateAuthority trustedCa, TestCertificateAuthority.Identity identity) {
    return List.of(
        "--peer-cert-file=" + identity.certificate(),
        "--peer-key-file=" + identity.key(),
        "--peer-trusted-ca-file=" + trustedCa.certificate(),
        "--peer-client-cert-auth");
  }

  /**
   * Restarts a member on its own data with other TLS flags, and asserts that it never receives a
   * message from the leader.
   */
  private static void assertCannotJoin(ProcessCluster cluster, int victim, List<String> flags) {
    MemberSpec spec = cluster.member(victim).spec();
    cluster.member(victim).setSpec(spec.withInitialCluster(spec.initialCluster(), flags));
    cluster.member(victim).startProgram(); // only a process has a log of its own
    OutputLog log = cluster.member(victim).output();
    log.awaitLine(
        "the election timeout", line -> line.contains("no heartbeat from the leader"), TIMEOUT);
    MemberMetrics metrics = Await.value("metrics", TIMEOUT, () -> metricsOrNull(spec));
    assertEquals(0, metrics.get("etcd_server_has_leader"));
    assertEquals(0, metrics.get("etcd_server_leader_changes_seen_total"));
    cluster.kill(victim);
  }

  private static @Nullable MemberMetrics metricsOrNull(MemberSpec spec) {
    try {
      return MemberMetrics.of(spec.clientUrl());
    } catch (IOException notListening) {
      return null;
    }
  }

  private static long write(ProcessCluster cluster, String key) {
    long revision = 0;
    for (MemberClient client : cluster.clients()) {
      revision = client.put(key, "v").orThrow().getHeader().getRevision();
    }
    return revision;
  }

  /** Returns whether the peer port rejects plaintext HTTP/2. */
  static boolean rejectsPlaintext(int port) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write(HTTP2_PREFACE);
      InputStream in = socket.getInputStream();
      int first = in.read();
      // Expect EOF or a TLS alert record (0x15). An HTTP/2 frame would start with its length.
      return first == -1 || first == 0x15;
    }
  }

  /**
   * Connects without a client certificate, trusting any server, and returns the server's
   * certificate.
   */
  private static X509Certificate handshake(int port) throws Exception {
    try (SSLSocket socket = connect(port)) {
      // In TLS 1.3 the client sees a rejection only on its first read after the handshake.
      if (socket.getInputStream().read() < 0) {
        throw new IOException("closed");
      }
      return (X509Certificate) socket.getSession().getPeerCertificates()[0];
    }
  }

  private static SSLSocket connect(int port) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new TrustAllManager()}, new SecureRandom());
    SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    socket.getOutputStream().write(HTTP2_PREFACE);
    return socket;
  }

  private static final class TrustAllManager extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
