package io.tidemark.it.security;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static io.tidemark.it.support.Remedies.startWithKey;
import static io.tidemark.it.support.Remedies.withoutRootPermissions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Follows the remedies for TLS files, origins, host names and passwords that are not accepted. */
@Tag("long")
class AccessRemediesIT {
  private static final String ECDSA = "EC -pkeyopt ec_paramgen_curve:P-256";
  private static final List<String> KEY_TYPES =
      List.of(ECDSA, "ED25519", "RSA -pkeyopt rsa_keygen_bits:1024");
  private static final String ADDRESS = "IP:127.0.0.1";

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final String httpsUrl = "https://127.0.0.1:" + PortAllocator.allocate();

  @SuppressWarnings("NullAway.Init")
  private ProcessCluster cluster;

  @BeforeEach
  void startMemberWithAnHttpAndAnHttpsUrl() {
    cluster = startWithKey(clusters, ClusterSpec.of(1));
    MemberSpec spec = cluster.member(0).spec();
    cluster
        .member(0)
        .setSpec(
            spec.withFlags(
                "--listen-client-urls=" + spec.clientUrl() + "," + httpsUrl,
                "--cert-file=member.crt",
                "--key-file=member.key"));
    issue(ECDSA, ECDSA, ADDRESS);
  }

  @Test
  void aMemberStartsWithEachKeyTypeThatTheErrorNames() {
    cluster.kill(0);
    shell(cluster, "openssl genpkey -algorithm X25519 -out member.key");
    failToStart(
        cluster.member(0), "use an RSA key, an Ed25519 key or an ECDSA key with a named curve");
    for (String type : KEY_TYPES) {
      issue(ECDSA, type, ADDRESS);
      restart();
      assertEquals("key\nvalue\n", assertSucceeds(getOverTls()), type);
    }
  }

  @Test
  void aClientAcceptsEachKeyTypeThatTheErrorNames() {
    issue("ED448", ECDSA, ADDRESS);
    restart();
    assertFails(getOverTls(), "reissue it with SHA-256, from a CA with an ECDSA or RSA key");
    issue(
        ECDSA, "RSA -pkeyopt rsa_keygen_bits:2048 -pkeyopt rsa_keygen_pubexp:4294967297", ADDRESS);
    restart();
    assertFails(getOverTls(), "use ECDSA, Ed25519, or RSA with at least 1024 bits");
    for (String type : KEY_TYPES) {
      issue(type, type, ADDRESS);
      restart();
      assertEquals("key\nvalue\n", assertSucceeds(getOverTls()), type);
    }
  }

  @Test
  void aCertificateIsAcceptedOnceItNamesTheAddress() {
    issue(ECDSA, ECDSA, "DNS:other.example");
    restart();
    assertFails(getOverTls(), "not valid for 127.0.0.1; add it to the subject alternative names");
    issue(ECDSA, ECDSA, "DNS:other.example," + ADDRESS);
    restart();
    assertEquals("key\nvalue\n", assertSucceeds(getOverTls()));
  }

  @Test
  void aFileIsUsedOnceItIsReadable() {
    restart();
    ExternalCommand get =
        withoutRootPermissions()
            .withArgs(Product.script("tidemarkctl").toString(), "--endpoints=" + httpsUrl)
            .withArgs("--cacert=" + caFile(), "get", "key");
    shell(cluster, "chmod 0 ca.crt");
    assertFails(get.run(TIMEOUT), "make it readable for user " + System.getProperty("user.name"));
    shell(cluster, "chmod u+r ca.crt");
    assertEquals("key\nvalue\n", assertSucceeds(get.run(TIMEOUT)));
  }

  @Test
  void discoverySucceedsWithARunningServiceAndCorrectFlags() throws IOException {
    cluster.client(0).put("/_etcd/registry/t/_config/size", "1").orThrow();
    String endpoint = "--discovery-endpoints=" + httpsUrl;
    String ca = "--discovery-cacert=" + caFile();
    cluster.kill(0);
    assertDiscoveryRetries("Check that the service is running", endpoint, ca);
    restart();
    assertDiscoveryRetries(
        "is running, --discovery-endpoints", "--discovery-endpoints=https://127.0.0.1:1", ca);
    assertDiscoveryRetries("the --discovery-* flags for TLS", endpoint);
    IOException error = assertThrows(IOException.class, () -> discover(endpoint, ca + ".missing"));
    assertTrue(error.toString().contains("check --discovery-cacert"), error::toString);
    assertEquals(Set.of("a"), discover(endpoint, ca));
  }

  /** Interrupts the discovery once it has logged the remedy. */
  private static void assertDiscoveryRetries(String remedy, String... flags) {
    Logger logger = (Logger) LoggerFactory.getLogger(Discovery.class);
    ListAppender<ILoggingEvent> log =
        new ListAppender<>() {
          @Override
          protected void append(ILoggingEvent event) {
            super.append(event);
            Thread.currentThread().interrupt();
          }
        };
    log.start();
    logger.addAppender(log);
    try {
      assertThrows(InterruptedIOException.class, () -> discover(flags));
    } finally {
      logger.detachAppender(log);
      var unused = Thread.interrupted();
    }
    assertTrue(log.list.get(0).getMessage().contains(remedy), log.list::toString);
  }

  private static Set<String> discover(String... flags) throws IOException {
    String[] all =
        Stream.concat(Stream.of("--discovery-token=t"), Stream.of(flags)).toArray(String[]::new);
    ConfigResult.Valid valid = (ConfigResult.Valid) MemberConfigReader.read(all, Map.of());
    return Discovery.join(
            Objects.requireNonNull(valid.config().discovery()),
            "a",
            List.of(URI.create("http://a:1")))
        .keySet();
  }

  @Test
  void aHostIsServedOverTlsOrOnceItIsInTheWhitelist() {
    String httpUrl = cluster.member(0).spec().clientUrl().toString();
    restart("--host-whitelist=other.example");
    String rejection = curl(httpUrl + "/health");
    assertTrue(rejection.contains("Enable TLS, then any HTTPS request will be allowed"), rejection);
    assertTrue(rejection.contains("--host-whitelist \"127.0.0.1\""), rejection);
    assertTrue(curl(httpsUrl + "/health").startsWith("{\"health\":\"true\""));
    restart("--host-whitelist=127.0.0.1");
    assertTrue(curl(httpUrl + "/health").startsWith("{\"health\":\"true\""));
  }

  @Test
  void aWebSocketOpensOnceItsOriginIsAllowed() throws Exception {
    URI watch = URI.create("ws://" + cluster.endpoint(0) + "/v3/watch");
    WebSocket.Builder builder =
        HttpClient.newHttpClient().newWebSocketBuilder().header("Origin", "http://app.example:80");
    restart("--cors=http://other.example:80");
    ExecutionException failure =
        assertThrows(
            ExecutionException.class,
            () -> builder.buildAsync(watch, new WebSocket.Listener() {}).get());
    assertEquals(
        "origin is not allowed: add it to --cors\n",
        assertInstanceOf(WebSocketHandshakeException.class, failure.getCause())
            .getResponse()
            .body());
    restart("--cors=http://other.example:80,http://app.example:80");
    builder.buildAsync(watch, new WebSocket.Listener() {}).get().abort();
  }

  @Test
  void theRootPasswordIsChangedWithTheCommandInTheWarning() {
    MemberProcess member = cluster.member(0);
    for (String password : List.of("old", "new")) {
      member.kill();
      member.setSpec(member.spec().withFlags("--root-password=" + password));
      member.start();
      member.awaitReadyLine(TIMEOUT);
    }
    awaitLog(member, "change it with `user passwd root`");
    assertSucceeds(
        TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0), "--user=root:old")
            .with("user", "passwd", "root", "--interactive=false")
            .asProcess()
            .withInput("new\n")
            .run(TIMEOUT));
    assertEquals("key\nvalue\n", assertSucceeds(ctl(cluster, 0, "--user=root:new get key")));
  }

  /** Writes a new CA, and the key and the certificate of the member. */
  private void issue(String caKeyType, String keyType, String names) {
    shell(
        cluster,
        """
        openssl genpkey -out ca.key -algorithm %s
        openssl genpkey -out member.key -algorithm %s
        openssl req -x509 -key ca.key -subj /CN=ca -out ca.crt
        echo subjectAltName=%s >names
        openssl req -new -key member.key -subj /CN=member |
          openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 1 -extfile names -out member.crt
        """
            .formatted(caKeyType, keyType, names));
  }

  private void restart(String... flags) {
    cluster.kill(0);
    cluster.member(0).setSpec(cluster.member(0).spec().withFlags(flags));
    cluster.restart(0);
  }

  private Path caFile() {
    return cluster.directory().resolve("ca.crt");
  }

  private Result getOverTls() {
    return ctl("--endpoints=" + httpsUrl + " --cacert=" + caFile() + " get key");
  }

  private String curl(String url) {
    return assertSucceeds(
        ExternalCommand.of("curl", "-sS", "--noproxy", "*", "--cacert", caFile().toString(), url)
            .run(TIMEOUT));
  }
}
