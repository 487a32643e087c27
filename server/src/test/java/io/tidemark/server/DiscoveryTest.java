package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.discovery.Discovery;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests v3 discovery, with an in-process member as the discovery service. etcd's own e2e tests
 * cover TLS.
 */
@Timeout(180)
@Tag("slow")
final class DiscoveryTest {
  private static final String WAITING = "waiting for peers from discovery service";
  private static final String A = "http://127.0.0.1:1";
  private static final String B = "http://127.0.0.1:2";

  private static SingleMemberCluster service;

  @TempDir Path data;

  private String token = "";
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Logger> loggers =
      Stream.of(Discovery.class, MemberBootstrap.class, ClusterBootstrap.class)
          .map(type -> (Logger) LoggerFactory.getLogger(type))
          .toList();
  private final BlockingQueue<String> log = new LinkedBlockingQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          log.add(event.getMessage());
        }
      };

  @BeforeAll
  static void startService(@TempDir Path directory) throws Exception {
    service = SingleMemberCluster.start(directory);
  }

  @AfterAll
  static void stopService() {
    service.close();
  }

  @BeforeEach
  void captureLog(TestInfo test) {
    token = test.getTestMethod().orElseThrow().getName();
    appender.start();
    for (Logger logger : loggers) {
      logger.setLevel(ch.qos.logback.classic.Level.INFO);
      logger.addAppender(appender);
    }
  }

  @AfterEach
  void cleanUp() {
    threads.shutdownNow();
    for (Logger logger : loggers) {
      logger.setLevel(null);
      logger.detachAppender(appender);
    }
  }

  @Test
  void membersFormOneClusterAndRestartWithoutTheService() throws Exception {
    put("_config/size", "2");
    String a = freeUrl();
    String b = freeUrl();
    String unreachable = "--discovery-endpoints=" + freeUrl();
    Future<SingleMemberCluster> starting =
        threads.submit(() -> SingleMemberCluster.start(config("a", a)));
    assertEquals(WAITING, log.take());
    try (SingleMemberCluster second =
            SingleMemberCluster.start(config("b", b, unreachable + "," + endpoint(service)));
        SingleMemberCluster first = starting.get()) {
      // As in etcd, the key ends in the member id.
      assertEquals(List.of("a=" + a), values("members/" + Long.toHexString(first.member.id())));
      assertEquals(List.of("b=" + b), values("members/" + Long.toHexString(second.member.id())));
      long cluster = clusterId(first);
      assertEquals(cluster, clusterId(second));

      second.close();
      log.clear();
      try (SingleMemberCluster restarted = SingleMemberCluster.start(config("b", b, unreachable))) {
        assertEquals(cluster, clusterId(restarted));
        assertEquals(
            List.of("discovery token is ignored since cluster already initialized"),
            List.copyOf(log));
      }
    }
  }

  @Test
  void theFirstRegistrationsByCreateRevisionAreTheCluster() throws Exception {
    put("_config/size", "2");
    put("members/junk", "not a registration");
    put("members/z", "z=" + B + ",z=http://127.0.0.1:3");
    List<Map.Entry<String, List<URI>>> expected =
        List.of(
            Map.entry("z", List.of(URI.create(B), URI.create("http://127.0.0.1:3"))),
            Map.entry("a", List.of(URI.create(A))));
    assertEquals(expected, List.copyOf(join(config("a", A)).entrySet()));

    put("members/0", "late=http://127.0.0.1:4");
    assertEquals(expected, List.copyOf(join(config("a", A)).entrySet()));
  }

  @Test
  void concurrentRegistrationsDoNotExceedClusterSize() throws Exception {
    put("_config/size", "2");
    List<Callable<Boolean>> members = new ArrayList<>();
    for (int i = 1; i <= 6; i++) {
      MemberConfig config = config("m" + i, "http://127.0.0.1:" + i);
      members.add(() -> {
        try {
          return join(config).containsKey(config.name());
        } catch (IOException e) {
          assertTrue(message(e).startsWith("discovery: cluster is full"), e::toString);
          return false;
        }
      });
    }
    int admitted = 0;
    for (Future<Boolean> member : threads.invokeAll(members)) {
      admitted += member.get() ? 1 : 0;
    }
    assertEquals(2, admitted);
    assertEquals(2, values("members").size());
  }

  @Test
  void theSizeKeyMustHoldAPositiveNumber() throws IOException {
    assertRejected(
        config("a", A),
        "size key not found; check --discovery-token, or put the number of members in "
            + key("_config/size"));
    for (String size : List.of("", "0", "-1", "three", "3\n", "99999999999")) {
      put("_config/size", size);
      assertRejected(
          config("a", A),
          "size key is bad: \"%s\"; put the number of members, at least 1, in %s"
              .formatted(size, key("_config/size")));
    }
    put("_config/size", "1");
    assertEquals(List.of("a"), List.copyOf(join(config("a", A)).keySet()));
  }

  @Test
  void aMemberThatDoesNotFitIsRejected() {
    put("_config/size", "3");
    put("members/1", "a=" + A);
    String stale = ", or delete the key " + key("members/1") + " if it is stale";
    assertRejected(
        config("a", B),
        "a=%s and a=%s have the same name; give each member its own --name%s"
            .formatted(B, A, stale));
    assertRejected(
        config("b", A),
        "b=%s and a=%s share a peer URL; give each member its own --initial-advertise-peer-urls%s"
            .formatted(A, A, stale));
    assertRejected(
        config("b", "https://127.0.0.1:2", "--peer-auto-tls"),
        "b=https://127.0.0.1:2 and a=%s differ in peer TLS; use it for all members or for none%s"
            .formatted(A, stale));
    assertRejected(
        config("b,c", B), "cannot register the name \"b,c\"; use a --name without '=' or ','");

    put("members/2", "c=nowhere");
    assertRejected(
        config("b", B),
        "invalid peer URL: \"c=nowhere\" is not NAME=URL of one member; delete the key "
            + key("members/2"));

    put("_config/size", "1");
    assertRejected(
        config("b", B),
        "cluster is full: [a=%s] are registered; use a new --discovery-token for a new cluster,"
                .formatted(A)
            + " or `member add` and --initial-cluster to join this one");
  }

  @Test
  void aMissingTlsFileIsRejected() {
    Path file = data.resolve("ca.pem");
    assertRejected(
        config("a", A, "--discovery-cacert=" + file),
        "cannot load the TLS files: cannot read "
            + file
            + ": no such file; check --discovery-cacert, --discovery-cert and --discovery-key");
  }

  @Test
  void anUnreachableServiceIsRetriedUntilItStarts() throws Exception {
    String url = freeUrl();
    MemberConfig late =
        SingleMemberCluster.config(data.resolve("late"), List.of(), "--listen-client-urls=" + url);
    try (SingleMemberCluster started = SingleMemberCluster.start(late)) {
      put(started.channel, "_config/size", "1");
    }
    log.clear();
    MemberConfig config = config("a", A, "--discovery-endpoints=" + url);
    Future<Map<String, List<URI>>> waiting = threads.submit(() -> join(config));
    assertTrue(log.take().startsWith("request to the discovery service failed; retrying"));
    try (SingleMemberCluster started = SingleMemberCluster.start(late)) {
      assertEquals(List.of("a"), List.copyOf(waiting.get().keySet()));
      assertEquals(1, range(started, key("members")).getCount());
    }
  }

  @Test
  void theServiceMayListenOnAUnixSocket() throws Exception {
    String url = "unix://" + data.resolve("socket");
    String listen = "--listen-client-urls=http://127.0.0.1:0," + url;
    try (SingleMemberCluster local =
        SingleMemberCluster.start(
            SingleMemberCluster.config(data.resolve("local"), List.of(), listen))) {
      put(local.channel, "_config/size", "1");
      assertEquals(
          Map.of("a", List.of(URI.create(A))),
          join(config("a", A, "--discovery-endpoints=" + url)));
    }
  }

  @Test
  void anInterruptEndsTheWait() throws Exception {
    put("_config/size", "2");
    MemberConfig config = config("a", A);
    Future<Member> starting = threads.submit(() -> Member.start(config));
    assertEquals(WAITING, log.take());
    threads.shutdownNow();
    assertInstanceOf(
        InterruptedIOException.class,
        assertThrows(ExecutionException.class, starting::get).getCause());
    assertFalse(Files.exists(config.dataDir()));
  }

  @Test
  void credentialsAreCheckedAndTheWaitSurvivesARestartOfTheService() throws Exception {
    MemberConfig serviceConfig =
        SingleMemberCluster.config(
            data.resolve("service"),
            List.of(),
            "--listen-client-urls=" + freeUrl(),
            "--bcrypt-cost=4");
    String endpoint = serviceConfig.urls().listenClient().get(0).toString();
    String at = "--discovery-endpoints=" + endpoint;
    MemberConfig root = config("a", A, at, "--discovery-user=root", "--discovery-password=r");
    Future<Map<String, List<URI>>> waiting;
    try (SingleMemberCluster secured = SingleMemberCluster.start(serviceConfig)) {
      // The credentials are unused while authentication is disabled.
      put(secured.channel, "_config/size", "1");
      assertEquals(List.of("a"), List.copyOf(join(root).keySet()));
      put(secured.channel, "_config/size", "2");

      secured.enableAuth();
      String remedy =
          "\"; set --discovery-user and --discovery-password to a user that may read %s and read and write the prefix %s"
              .formatted(key("_config/size"), key("members"));
      assertRejected(
          config("a", A, at), endpoint + " responded \"etcdserver: user name is empty" + remedy);
      assertRejected(
          config("a", A, at, "--discovery-user=root", "--discovery-password=wrong"),
          endpoint
              + " responded \"etcdserver: authentication failed, invalid user ID or password"
              + remedy);

      log.clear();
      waiting = threads.submit(() -> join(root));
      assertEquals(WAITING, log.take());
    }
    try (SingleMemberCluster secured = SingleMemberCluster.start(serviceConfig)) {
      put(secured.asRoot("r"), "members/2", "b=" + B);
      assertEquals(List.of("a", "b"), List.copyOf(waiting.get().keySet()));
    }
  }

  /**
   * Asserts that startup fails with this message and writes nothing to the disk or the discovery
   * service.
   */
  private void assertRejected(MemberConfig config, String message) {
    List<String> before = values("members");
    IOException failure = assertThrows(IOException.class, () -> Member.start(config).close());
    assertEquals("discovery: " + message, failure.getMessage());
    assertFalse(Files.exists(config.dataDir()));
    assertEquals(before, values("members"));
  }

  private MemberConfig config(String name, String peerUrl, String... flags) {
    Stream<String> common =
        Stream.of(
            "--name=" + name,
            "--data-dir=" + data.resolve(name),
            "--listen-client-urls=http://127.0.0.1:0",
            "--advertise-client-urls=http://127.0.0.1:2379",
            "--listen-peer-urls=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl,
            "--discovery-token=" + token,
            "--discovery-endpoints=" + endpoint(service),
            "--discovery-request-timeout=1m");
    String[] args = Stream.concat(common, Stream.of(flags)).toArray(String[]::new);
    return assertInstanceOf(ConfigResult.Valid.class, MemberConfigReader.read(args, Map.of()))
        .config();
  }

  private static Map<String, List<URI>> join(MemberConfig config) throws IOException {
    return Discovery.join(
        Objects.requireNonNull(config.discovery()), config.name(), config.urls().advertisePeer());
  }

  private String key(String suffix) {
    return "/_etcd/registry/" + token + "/" + suffix;
  }

  private void put(String suffix, String value) {
    put(service.channel, suffix, value);
  }

  private void put(Channel channel, String suffix, String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key(suffix)))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var unused = KVGrpc.newBlockingStub(channel).put(put);
  }

  private List<String> values(String prefix) {
    return range(service, key(prefix)).getKvsList().stream()
        .map(kv -> kv.getValue().toStringUtf8())
        .toList();
  }

  private static long clusterId(SingleMemberCluster member) {
    return range(member, "k").getHeader().getClusterId();
  }

  private static RangeResponse range(SingleMemberCluster member, String prefix) {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
            .build();
    return KVGrpc.newBlockingStub(member.channel).range(range);
  }

  private static String message(Exception failure) {
    return String.valueOf(failure.getMessage());
  }

  private static String endpoint(SingleMemberCluster member) {
    return "127.0.0.1:" + member.member.clientPorts().get(0);
  }

  private static String freeUrl() {
    return "http://127.0.0.1:" + FreePorts.take();
  }
}
