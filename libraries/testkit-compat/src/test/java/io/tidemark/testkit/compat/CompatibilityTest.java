package io.tidemark.testkit.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.testcontainers.containers.Network;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** Uses the classes as tests for jetcd-test do. */
@Testcontainers
@Timeout(120)
@Tag("slow")
class CompatibilityTest {
  private static final ByteSequence KEY = ByteSequence.from("k", UTF_8);

  @Container
  static final EtcdContainer etcd =
      new EtcdContainer(Etcd.CONTAINER_IMAGE, "one", List.of()).withShouldMountDataDirectory(false);

  /** Writes a key, and returns the revision, which is 2 in an empty store. */
  private static long write(ClientBuilder builder) throws Exception {
    try (Client client = builder.build()) {
      return client.getKVClient().put(KEY, KEY).get(30, SECONDS).getHeader().getRevision();
    }
  }

  private static ClientBuilder clientOf(String scheme, EtcdContainer container) {
    return Client.builder()
        .endpoints(scheme + "://" + container.getHost() + ":" + container.getMappedPort(2379));
  }

  @Test
  void aContainerLosesItsDataWhenItStops() throws Exception {
    assertEquals(2, write(clientOf("http", etcd)));

    Path data = etcd.member().dataDirectory();
    etcd.stop();
    assertFalse(etcd.isRunning());
    assertFalse(Files.exists(data.getParent()));
    assertThrows(IllegalStateException.class, etcd::clientEndpoint);
    etcd.start();
    etcd.start();
    assertEquals(2, write(clientOf("http", etcd)));
  }

  @Test
  void flagsCanNameTheCertificatesOfJetcdsContainer(@TempDir Path resources) throws Exception {
    Path directory = resources.resolve("ssl/cert");
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "ca");
    TestCertificateAuthority.Identity server = ca.issue("etcd0", "etcd0");
    Files.move(server.certificate(), directory.resolve("etcd0.pem"));
    Files.move(server.key(), directory.resolve("etcd0-key.pem"));
    ClassLoader original = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader loader =
            new URLClassLoader(new URL[] {resources.toUri().toURL()}, original);
        EtcdCluster cluster =
            Etcd.builder()
                .withSsl(true)
                .withAdditionalArgs(
                    "--auth-token",
                    "jwt,pub-key=/etc/ssl/etcd/server.pem,priv-key=/etc/ssl/etcd/server-key.pem,sign-method=ES256")
                .build()) {
      Thread.currentThread().setContextClassLoader(loader);
      cluster.start();
      assertEquals(
          2,
          write(
              Client.builder()
                  .target("cluster://" + cluster.clusterName())
                  .sslContext(ssl -> ssl.trustManager(ca.certificate().toFile()))));
    } finally {
      Thread.currentThread().setContextClassLoader(original);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyMountedDataSurvivesARestart(boolean mounted) throws Exception {
    try (EtcdCluster cluster =
            Etcd.builder()
                .withMountedDataDirectory(mounted)
                .withNetwork(Network.newNetwork())
                .build();
        Client client = Client.builder().target("cluster://" + cluster.clusterName()).build();
        EtcdContainer single =
            new EtcdContainer(Etcd.CONTAINER_IMAGE, "one", List.of())
                .withShouldMountDataDirectory(mounted)) {
      cluster.start();
      client.getKVClient().put(KEY, KEY).get();
      cluster.restart(0, SECONDS);
      assertEquals(mounted ? 1 : 0, client.getKVClient().get(KEY).get().getCount());

      single.start();
      write(clientOf("http", single));
      single.stop();
      single.start();
      assertEquals(mounted ? 3 : 2, write(clientOf("http", single)));
    }
  }

  @Nested
  class Extension {
    @RegisterExtension
    final EtcdClusterExtension extension =
        EtcdClusterExtension.builder()
            .withNodes(3)
            .withPrefix("x")
            .withSsl(true)
            .withAdditionalArgs(List.of("--max-txn-ops", "10"))
            .build();

    @Test
    void containersAreMembers() throws Exception {
      EtcdCluster cluster = extension.cluster();
      assertSame(cluster, EtcdClusterExtension.cluster(extension.clusterName()));
      assertEquals(
          List.of("xetcd0", "xetcd1", "xetcd2"),
          cluster.containers().stream().map(container -> container.member().name()).toList());
      EtcdContainer first = cluster.containers().get(0);
      assertEquals(
          extension.clientEndpoints().get(0).getPort(), first.getMappedPort(Etcd.ETCD_CLIENT_PORT));
      assertEquals(
          extension.peerEndpoints().get(0).getPort(), first.getMappedPort(Etcd.ETCD_PEER_PORT));
      cluster.containers().forEach(EtcdContainer::stop);
      assertFalse(first.isRunning());
      cluster.containers().forEach(EtcdContainer::start);
      Path ca = cluster.tidemark().certificates().orElseThrow().caFile();
      assertEquals(
          2,
          write(
              Client.builder()
                  .target("cluster://" + extension.clusterName())
                  .sslContext(ssl -> ssl.trustManager(ca.toFile()))));
      cluster.close();
      assertNull(EtcdClusterExtension.cluster(extension.clusterName()));
    }
  }
}
