package io.tidemark.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.ExternalCommand.Result;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.TestCertificateAuthority;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.NodeScripts;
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
 * Unmodified clients over TLS, with certificates, users and signed tokens: served when all fits,
 * else refused.
 */
@Tag("security")
class TlsClientsIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @TempDir static Path directory;

  private static TestCertificateAuthority authority;
  private static TestCertificateAuthority.Identity known;
  private static TestCertificateAuthority.Identity stranger;
  private static String endpoint;

  /** One member; besides the rig's own plain port it listens on one that demands certificates. */
  @BeforeAll
  static void start() throws IOException {
    authority = new TestCertificateAuthority(directory.resolve("ours"), "ours");
    TestCertificateAuthority.Identity server = authority.sign("server");
    known = authority.sign("alice");
    stranger = new TestCertificateAuthority(directory.resolve("theirs"), "ours").sign("alice");
    endpoint = "127.0.0.1:" + PortAllocator.free();
    ClusterSpec plan =
        ClusterSpec.of(1)
            .flags(
                "--bcrypt-cost=4",
                "--cert-file=" + server.certificate(),
                "--key-file=" + server.key(),
                "--trusted-ca-file=" + authority.certificate(),
                "--client-cert-auth",
                "--auth-token=jwt,sign-method=ES256,ttl=10m,priv-key=%s,pub-key=%s"
                    .formatted(server.key(), server.certificate()));
    ProcessCluster cluster =
        CLUSTERS.closing(
            plan.start(
                spec ->
                    spec.withFlags(
                        "--listen-client-urls=" + spec.clientUrl() + ",https://" + endpoint)));
    MemberClient client = cluster.client(0);
    AuthFixtures.user(client, "root", "root");
    AuthFixtures.role(client, "as", "a", "b");
    AuthFixtures.user(client, "alice", "as");
    AuthFixtures.enable(client);
  }

  private static Result etcdctl(
      TestCertificateAuthority.@Nullable Identity shown, String user, String... words) {
    ExternalCommand command =
        EtcdBinaries.etcdctl(
            "--endpoints=https://" + endpoint, "--cacert=" + authority.certificate());
    if (shown != null) {
      command = command.with("--cert=" + shown.certificate(), "--key=" + shown.key());
    }
    if (!user.isEmpty()) {
      command = command.with("--user=" + user);
    }
    return command.with("--command-timeout=5s").with(words).run(LIMIT);
  }

  @Test
  void etcdctlWithCertificateAndUser() {
    assertEquals("OK\n", etcdctl(known, "alice:alice", "put", "a", "1").out());
    assertEquals("a\n1\n", etcdctl(known, "alice:alice", "get", "a").out());
    Result denied = etcdctl(known, "alice:alice", "put", "b", "1");
    assertTrue(denied.err().contains("etcdserver: permission denied"), denied::all);
    Result wrong = etcdctl(known, "alice:wrong", "get", "a");
    assertTrue(
        wrong.err().contains("authentication failed, invalid user ID or password"), wrong::all);
  }

  /** The common name is a user's name, when no other user is named. */
  @Test
  void theCertificateNamesTheUser() {
    Result named = etcdctl(known, "", "put", "a-named", "1");
    assertEquals("OK\n", named.out(), named::all);
    Result denied = etcdctl(known, "", "put", "b", "1");
    assertTrue(denied.err().contains("etcdserver: permission denied"), denied::all);
  }

  @Test
  void etcdctlWithoutAKnownCertificateGetsNoAnswer() {
    for (TestCertificateAuthority.Identity shown :
        new TestCertificateAuthority.Identity[] {null, stranger}) {
      Result refused = etcdctl(shown, "", "get", "a");
      assertEquals(1, refused.code(), refused::all);
      assertEquals("", refused.out());
      assertTrue(refused.err().contains("context deadline exceeded"), refused::all);
    }
  }

  @Test
  void jetcdWithCertificateAndSignedToken() throws Exception {
    try (Client alice = jetcd(known, "alice")) {
      answer(alice.getKVClient().put(bytes("a-jetcd"), bytes("1")));
      assertEquals(1, answer(alice.getKVClient().get(bytes("a-jetcd"))).getCount());
      ExecutionException denied =
          assertThrows(
              ExecutionException.class,
              () -> answer(alice.getKVClient().put(bytes("b"), bytes("1"))));
      assertTrue(denied.toString().contains("etcdserver: permission denied"), denied::toString);
    }
  }

  @Test
  void nodeWithCertificateAndUser() {
    Result ended =
        NodeScripts.run(
            "check-tls.js",
            endpoint,
            authority.certificate().toString(),
            known.certificate().toString(),
            known.key().toString());
    assertEquals(0, ended.code(), ended::all);
    assertEquals("known ok\nstranger ok\n", ended.out(), ended::all);
  }

  private static Client jetcd(TestCertificateAuthority.Identity shown, String user)
      throws Exception {
    ClientBuilder builder =
        Client.builder()
            .endpoints("https://" + endpoint)
            .user(bytes(user))
            .password(bytes(user))
            .retryMaxAttempts(1)
            .sslContext(
                tls ->
                    tls.trustManager(authority.certificate().toFile())
                        .keyManager(shown.certificate().toFile(), shown.key().toFile()));
    return builder.build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T answer(CompletableFuture<T> future) throws Exception {
    return future.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }
}
