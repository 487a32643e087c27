package io.tidemark.it.security.tls;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.security.tls.CertificateTable.ClientRow;
import io.tidemark.it.security.tls.CertificateTable.PeerRow;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Gives the same certificates and TLS flags to etcd and to Tidemark, on the client port and the
 * peer port. Each row states its result, and every target must produce it; a failure lists the rows
 * that differ.
 */
@Tag("security")
class TlsDifferentialIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String DISABLED_EXTENSIONS = "jdk.tls.server.disableExtensions";
  private static final CertificateTable TABLE = new CertificateTable();

  enum Target {
    ETCD,
    TIDEMARK;

    Product product() {
      return this == ETCD ? Product.ETCD : Product.TIDEMARK;
    }
  }

  @TempDir Path directory;

  private final List<String> differences = new ArrayList<>();

  @ParameterizedTest
  @EnumSource
  void verifiesClientCertificates(Target target) throws Exception {
    verifyClients(target, TABLE.clients);
  }

  @ParameterizedTest
  @EnumSource
  void verifiesCertificatesOfDialedPeers(Target target) throws Exception {
    assumeTrue(
        target != Target.ETCD || System.getProperty(DISABLED_EXTENSIONS) != null,
        "etcd sends SNI with an underscore; needs -D" + DISABLED_EXTENSIONS + "=server_name");
    Map<Integer, FakePeer> peers = new LinkedHashMap<>();
    Map<PeerRow, FakePeer> peerOfRow = new LinkedHashMap<>();
    MemberSpec spec = specWithBundle();
    StringBuilder cluster = new StringBuilder(spec.initialCluster());
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    for (PeerRow row : TABLE.peers) {
      FakePeer peer = new FakePeer(row.server());
      peers.put(peer.port(), peer);
      peerOfRow.put(row, peer);
      cluster.append(",peer" + peers.size() + "=https://" + row.host() + ":" + peer.port());
      hosts.append("127.0.0.1 " + row.host() + "\n");
    }
    String jvmFlags = MemberProcess.JVM_FLAGS + " -Djdk.net.hosts.file=" + write("hosts", hosts);
    try (FakePeer.Listener proxy = FakePeer.proxy(port -> Objects.requireNonNull(peers.get(port)));
        MemberProcess member =
            newMember(
                target,
                spec.withInitialCluster(cluster.toString(), spec.flags())
                    .withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", jvmFlags))
                    .withEnvironment(Map.of("HTTPS_PROXY", "http://127.0.0.1:" + proxy.port()))
                    .withEnvironment(Map.of("NO_PROXY", "127.0.0.1")))) {
      member.start();
      for (Map.Entry<PeerRow, FakePeer> entry : peerOfRow.entrySet()) {
        PeerRow row = entry.getKey();
        boolean expected = row.expected().isAccepted(target.product(), true);
        FakePeer peer = entry.getValue();
        compare(
            row.name(),
            expected,
            assertDoesNotThrow(
                peer::awaitTrusted, () -> row.name() + "\n" + member.recentOutput()));
      }
    } finally {
      for (FakePeer peer : peers.values()) {
        peer.close();
      }
    }
    assertEquals(List.of(), differences);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void verifiesClientCertificatesOverTls12(Target target) throws Exception {
    verifyClients(
        target,
        TABLE.clients.stream()
            .map(row -> new ClientRow(row.name(), row.expected(), row.client().overTls12()))
            .toList());
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void honorsFlags(Target target) throws Exception {
    for (FlagTable.Configuration configuration : new FlagTable(directory).configurations) {
      MemberSpec spec =
          spec()
              .withFlags(configuration.flags().toArray(String[]::new))
              // Short timeouts speed up the single member's election.
              .withFlags("--heartbeat-interval=20", "--election-timeout=200")
              .withEnvironment(configuration.environment());
      try (MemberProcess member = newMember(target, spec)) {
        member.start();
        if (configuration.clients().isEmpty()) {
          assertEquals(
              1,
              assertDoesNotThrow(() -> member.awaitExit(TIMEOUT), configuration.name()),
              configuration.name());
        } else {
          assertDoesNotThrow(() -> member.awaitReadyLine(TIMEOUT), configuration.name());
          probe(target, spec, configuration.clients());
        }
      }
    }
    assertEquals(List.of(), differences);
  }

  /**
   * Checks that members and tidemarkctl support host names with underscores, which {@link
   * java.net.URI} and the JDK's TLS reject.
   */
  @Test
  @Tag("long")
  void formsClusterOfHostsWithUnderscores() throws Exception {
    TestCertificate own =
        TestCertificate.leaf()
            .onlyNames(TestCertificate.dns("etcd_1"), TestCertificate.dns("etcd_2"))
            .issuedBy(TABLE.root);
    Path combined = write("combined.pem", own.pem() + own.keyPem());
    String hosts = " -Djdk.net.hosts.file=" + write("hosts", "127.0.0.1 localhost etcd_1 etcd_2\n");
    Map<String, String> environment =
        Map.of(
            "SSL_CERT_FILE",
            write("ca.pem", TABLE.root.pem()).toString(),
            "JAVA_TOOL_OPTIONS",
            hosts);
    List<MemberSpec> specs = List.of(spec(), spec());
    String cluster =
        "m1=https://etcd_1:%d,m2=https://etcd_2:%d"
            .formatted(specs.get(0).peerPort(), specs.get(1).peerPort());
    IntFunction<MemberSpec> member =
        n ->
            specs
                .get(n - 1)
                .withFlags(
                    "--name=m" + n, "--initial-cluster=" + cluster, "--initial-cluster-token=t")
                .withFlags(
                    "--initial-advertise-peer-urls=https://etcd_"
                        + n
                        + ":"
                        + specs.get(n - 1).peerPort())
                .withFlags(
                    onBothPorts(
                        "cert-file=" + combined, "key-file=" + combined, "client-cert-auth"))
                .withEnvironment(environment);
    try (MemberProcess first = newMember(Target.TIDEMARK, member.apply(1));
        MemberProcess second = newMember(Target.TIDEMARK, member.apply(2))) {
      first.start();
      second.start();
      second.awaitReadyLine(TIMEOUT);
      ExternalCommand put =
          ExternalCommand.of(Product.script("tidemarkctl").toString(), "put", "key", "value")
              .withArgs("--cert=" + combined, "--key=" + combined)
              .env(environment);
      int port = second.spec().clientPort();
      ExternalCommand.Result named =
          put.withArgs("--endpoints=https://etcd_2:" + port).run(TIMEOUT);
      assertEquals("OK\n", named.out(), named::describe);
      ExternalCommand.Result other =
          put.withArgs("--endpoints=https://localhost:" + port).run(TIMEOUT);
      assertEquals(2, other.exitCode(), other::describe);
      assertTrue(other.err().contains("certificate is not valid for localhost"), other::describe);
    }
  }

  private void verifyClients(Target target, List<ClientRow> rows) throws Exception {
    try (MemberProcess member = newMember(target, specWithBundle())) {
      member.start();
      member.awaitReadyLine(TIMEOUT);
      probe(target, member.spec(), rows);
    }
    assertEquals(List.of(), differences);
  }

  private void probe(Target target, MemberSpec spec, List<ClientRow> rows) throws Exception {
    for (ClientRow row : rows) {
      compare(
          row.name() + " on the client port",
          row.expected().isAccepted(target.product(), false),
          row.client().isAcceptedBy(spec.clientPort()));
      compare(
          row.name() + " on the peer port",
          row.expected().isAccepted(target.product(), true),
          row.client().isAcceptedBy(spec.peerPort()));
    }
  }

  private void compare(String row, boolean expected, boolean accepted) {
    if (accepted != expected) {
      differences.add(row + (accepted ? " was accepted" : " was rejected"));
    }
  }

  /**
   * Returns a member spec with the table's CA bundle and CRL, and with its key and certificate in
   * one file.
   */
  private MemberSpec specWithBundle() throws Exception {
    TestCertificate own = TestCertificate.leaf().issuedBy(TABLE.root);
    Path combined = write("combined.pem", own.keyPem() + own.pem());
    String bundle =
        TABLE.bundle.stream()
            .map(ca -> "# " + ca.subject() + "\n" + ca.pem())
            .collect(Collectors.joining("\n"));
    Path crl = Files.write(directory.resolve("revoked.crl"), TABLE.root.crl(TABLE.revoked));
    return spec()
        .withFlags(onBothPorts("cert-file=" + combined, "key-file=" + combined))
        .withFlags(onBothPorts("trusted-ca-file=" + write("ca.pem", bundle), "client-cert-auth"))
        .withFlags("--client-crl-file=" + crl, "--peer-crl-file=" + crl);
  }

  /**
   * Returns the spec of a single-member cluster with HTTPS on both ports and no certificate flags.
   */
  private MemberSpec spec() throws IOException {
    int clientPort = PortAllocator.allocate();
    int peerPort = PortAllocator.allocate();
    String clientUrl = "https://127.0.0.1:" + clientPort;
    return new MemberSpec(
        "member",
        clientPort,
        peerPort,
        "https",
        Files.createTempDirectory(directory, "home"),
        "member=https://127.0.0.1:" + peerPort,
        List.of("--listen-client-urls=" + clientUrl, "--advertise-client-urls=" + clientUrl),
        Map.of());
  }

  static String[] onBothPorts(String... flags) {
    List<String> both = new ArrayList<>();
    for (String flag : flags) {
      both.addAll(List.of("--" + flag, "--peer-" + flag));
    }
    return both.toArray(String[]::new);
  }

  private static MemberProcess newMember(Target target, MemberSpec spec) {
    assumeTrue(target != Target.ETCD || EtcdBinaries.hasReference(), RequiresEtcd37.REASON);
    return new MemberProcess(target.product(), spec);
  }

  private Path write(String name, CharSequence content) throws IOException {
    return Files.writeString(directory.resolve(name), content);
  }
}
