package io.tidemark.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.NodeScripts;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.PortAllocator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests unmodified clients over mutual TLS with passwords and JWT tokens, with both valid and
 * invalid credentials.
 */
@Tag("security")
class TlsClientsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @TempDir static Path directory;

  private static TestCertificateAuthority ca;
  private static TestCertificateAuthority.Identity trustedIdentity;
  private static TestCertificateAuthority.Identity untrustedIdentity;
  private static String endpoint;

  /**
   * Starts one member with two listeners: plaintext for the test harness, and TLS with required
   * client certificates.
   */
  @BeforeAll
  static void start() throws IOException {
    ca = new TestCertificateAuthority(directory.resolve("trusted"), "test-ca");
    TestCertificateAuthority.Identity server = ca.issue("server");
    trustedIdentity = ca.issue("alice");
    untrustedIdentity =
        new TestCertificateAuthority(directory.resolve("untrusted"), "test-ca").issue("alice");
    endpoint = "127.0.0.1:" + PortAllocator.allocate();
    ClusterSpec clusterSpec =
        ClusterSpec.of(1)
            .flags(
                "--bcrypt-cost=4",
                "--cert-file=" + server.certificate(),
                "--key-file=" + server.key(),
                "--trusted-ca-file=" + ca.certificate(),
                "--client-cert-auth",
                "--auth-token=jwt,sign-method=ES256,ttl=10m,priv-key=%s,pub-key=%s"
                    .formatted(server.key(), server.certificate()));
    ProcessCluster cluster =
        CLUSTERS.register(
            ClustersExtension.embedded(clusterSpec)
                .start(spec ->
                    spec.withFlags(
                        "--listen-client-urls=" + spec.clientUrl() + ",https://" + endpoint)));
    MemberClient client = cluster.client(0);
    AuthFixtures.addUser(client, "root", "root");
    AuthFixtures.addRole(client, "as", "a", "b");
    AuthFixtures.addUser(client, "alice", "as");
    AuthFixtures.enableAuth(client);
  }

  private static Result etcdctl(
      TestCertificateAuthority.@Nullable Identity identity, String user, String... args) {
    ExternalCommand externalCommand =
        EtcdBinaries.etcdctl("--endpoints=https://" + endpoint, "--cacert=" + ca.certificate());
    if (identity != null) {
      externalCommand =
          externalCommand.withArgs("--cert=" + identity.certificate(), "--key=" + identity.key());
    }
    if (!user.isEmpty()) {
      externalCommand = externalCommand.withArgs("--user=" + user);
    }
    return externalCommand.withArgs("--command-timeout=5s").withArgs(args).run(TIMEOUT);
  }

  @Test
  @RequiresEtcd37
  void etcdctlWithCertificateAndUser() {
    assertEquals("OK\n", etcdctl(trustedIdentity, "alice:alice", "put", "a", "1").out());
    assertEquals("a\n1\n", etcdctl(trustedIdentity, "alice:alice", "get", "a").out());
    Result denied = etcdctl(trustedIdentity, "alice:alice", "put", "b", "1");
    assertTrue(denied.err().contains("etcdserver: permission denied"), denied::describe);
    Result wrong = etcdctl(trustedIdentity, "alice:wrong", "get", "a");
    assertTrue(
        wrong.err().contains("authentication failed, invalid user ID or password"),
        wrong::describe);
  }

  /** Without {@code --user}, the common name of the client certificate is the user name. */
  @Test
  @RequiresEtcd37
  void commonNameIdentifiesUser() {
    Result named = etcdctl(trustedIdentity, "", "put", "a-named", "1");
    assertEquals("OK\n", named.out(), named::describe);
    Result denied = etcdctl(trustedIdentity, "", "put", "b", "1");
    assertTrue(denied.err().contains("etcdserver: permission denied"), denied::describe);
  }

  @Test
  @RequiresEtcd37
  void rejectsEtcdctlWithoutTrustedCertificate() {
    for (TestCertificateAuthority.Identity identity :
        new TestCertificateAuthority.Identity[] {null, untrustedIdentity}) {
      Result rejected = etcdctl(identity, "", "get", "a");
      assertEquals(1, rejected.exitCode(), rejected::describe);
      assertEquals("", rejected.out());
      assertTrue(rejected.err().contains("context deadline exceeded"), rejected::describe);
    }
  }

  @Test
  void jetcdWithCertificateAndSignedToken() throws Exception {
    try (Client alice = jetcd(trustedIdentity, "alice")) {
      await(alice.getKVClient().put(bytes("a-jetcd"), bytes("1")));
      assertEquals(1, await(alice.getKVClient().get(bytes("a-jetcd"))).getCount());
      ExecutionException denied =
          assertThrows(
              ExecutionException.class,
              () -> await(alice.getKVClient().put(bytes("b"), bytes("1"))));
      assertTrue(denied.toString().contains("etcdserver: permission denied"), denied::toString);
    }
  }

  @Test
  void nodeWithCertificateAndUser() {
    Result result =
        NodeScripts.run(
            "check-tls.js",
            // Node.js rejects an IP address as the TLS server name, before it connects.
            endpoint.replace("127.0.0.1", "localhost"),
            ca.certificate().toString(),
            trustedIdentity.certificate().toString(),
            trustedIdentity.key().toString());
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals("withCertificate ok\nwithoutCertificate ok\n", result.out(), result::describe);
  }

  private static Client jetcd(TestCertificateAuthority.Identity identity, String user)
      throws Exception {
    ClientBuilder builder =
        Client.builder()
            .endpoints("https://" + endpoint)
            .user(bytes(user))
            .password(bytes(user))
            .retryMaxAttempts(1)
            .sslContext(tls ->
                tls.trustManager(ca.certificate().toFile())
                    .keyManager(identity.certificate().toFile(), identity.key().toFile()));
    return builder.build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
