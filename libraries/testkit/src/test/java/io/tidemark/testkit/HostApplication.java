package io.tidemark.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.logging.Logger;
import javax.net.ssl.SSLContext;

/**
 * Runs members in a fresh JVM, and prints each effect on it that embedding.md does not list. It
 * uses no library, so that it runs on the shaded test kit too.
 */
final class HostApplication {
  private static final String HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
  private static final List<String> MALFORMED =
      List.of(
          "garbage, and more of it than a preface\r\n\r\n",
          "\26\3\1\0\5\1\0\0\1\0", // a truncated TLS ClientHello
          HTTP2 + "\0\0\1\0\0\0\0\0\0x", // DATA on stream 0
          HTTP2 + "\0\0\2\1\4\0\0\0\1\202\202", // HEADERS with two methods
          HTTP2 + "\0\0\3\1\4\0\0\0\1\203\206\204\0\0\4\10\0\0\0\0\1\0\0\0\0"); // a window of 0

  private final Map<String, Object> settings = settings();
  private final JvmResourceSnapshot resources = JvmResourceSnapshot.capture();
  private final Set<String> beans = beans();

  private HostApplication() throws Exception {}

  /** Takes a directory for its files. {@code java.io.tmpdir} must be another, empty one. */
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> error.printStackTrace());
    HostApplication host = new HostApplication();
    host.runClusters(Path.of(args[0]));
    host.failStart();
    host.checkClosed();
    // The JVM must exit although this member runs.
    TidemarkCluster.builder().withDataDirectory(Path.of(args[0], "unclosed")).start();
  }

  private void runClusters(Path directory) throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(2));
    FutureTask<TidemarkCluster> concurrent =
        new FutureTask<>(TidemarkCluster.builder().withSsl(true).withNodes(3)::start);
    new Thread(concurrent).start();
    TidemarkCluster plain =
        TidemarkCluster.builder()
            .withAdditionalArgs(
                "--root-password=secret",
                "--bcrypt-cost=4",
                "--auth-token=jwt,sign-method=HS256,priv-key=" + secret,
                "--enable-distributed-tracing",
                "--distributed-tracing-address=127.0.0.1:1",
                "--distributed-tracing-sampling-rate=1000000")
            .start();
    try (plain;
        TidemarkCluster tls = concurrent.get()) {
      String login = "{\"name\":\"root\",\"password\":\"secret\"}";
      String response = MemberHttpClient.post(plain.member(0), "/v3/auth/authenticate", login);
      check("login", true, response.contains("\"token\":\"ey"));
      check("leader", 1.0, MemberHttpClient.metric(plain.member(0), "etcd_server_has_leader"));
      for (TidemarkMember member : List.of(plain.member(0), tls.member(0))) {
        sendMalformed(member.clientEndpoint());
        sendMalformed(member.peerEndpoint());
      }
      TidemarkMember leader = tls.awaitLeader();
      leader.kill();
      TidemarkMember successor = tls.awaitLeaderOtherThan(leader);
      leader.start();
      failThread("tidemark-.*-election");
      failThread("tidemark-apply-.*");
      failThread(".*-SegmentedRaftLogWorker");
      successor.stop(); // transfers leadership
      checkSettings();

      Thread.currentThread().interrupt();
      plain.member(0).server().close();
      check("interrupt status after close", true, Thread.interrupted());
    }
  }

  private static void sendMalformed(URI endpoint) throws IOException {
    for (String bytes : MALFORMED) {
      try (Socket socket = new Socket(endpoint.getHost(), endpoint.getPort())) {
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (SocketException e) {
        // The member has reset the connection.
      }
    }
  }

  /** Does what the JVM does when an exception ends a thread. */
  private static void failThread(String name) {
    Thread thread =
        Thread.getAllStackTraces().keySet().stream()
            .filter(candidate -> candidate.getName().matches(name))
            .findAny()
            .orElseThrow();
    thread.getUncaughtExceptionHandler().uncaughtException(thread, new IllegalStateException(name));
  }

  private void failStart() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String flag = "--listen-metrics-urls=http://127.0.0.1:" + taken.getLocalPort();
      TidemarkCluster.builder().withAdditionalArgs(flag).start().close();
      System.out.println("started on a port that is in use");
    } catch (UncheckedIOException | IllegalStateException expected) {
      // checkClosed finds what the start has left behind.
    }
  }

  private void checkClosed() throws Exception {
    checkSettings();
    check("MBeans", beans, beans());
    check(
        "temporary files",
        "[]",
        Arrays.toString(new File(System.getProperty("java.io.tmpdir")).list()));
    JvmResourceSnapshot.await(
        () -> "leaked threads: " + newThreads(), () -> newThreads().isEmpty());
    check("ports", Set.of(), JvmResourceSnapshot.listeningPorts());
  }

  private Set<String> newThreads() {
    Set<String> threads = JvmResourceSnapshot.threadsSince(resources);
    // Ratis's timers, and threads that the JDK starts on demand.
    threads.removeIf(
        name -> name.matches("\\d+ (timer[0-7]|process reaper|CompletableFutureDelayScheduler)"));
    return threads;
  }

  private void checkSettings() throws Exception {
    Map<String, Object> now = settings();
    Set<String> names = new TreeSet<>(settings.keySet());
    names.addAll(now.keySet());
    names.forEach(
        name -> check(name, Arrays.asList(settings.get(name)), Arrays.asList(now.get(name))));
  }

  private static void check(String what, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      System.out.println(what + ": expected " + expected + ", but was " + actual);
    }
  }

  private static Set<String> beans() {
    Set<String> names = new TreeSet<>();
    ManagementFactory.getPlatformMBeanServer()
        .queryNames(null, null)
        .forEach(name -> names.add(name.toString()));
    return names;
  }

  private static Map<String, Object> settings() throws Exception {
    Map<String, Object> all = new TreeMap<>();
    Logger root = Logger.getLogger("");
    Thread caller = Thread.currentThread();
    all.put("handler", Thread.getDefaultUncaughtExceptionHandler());
    all.put(
        "caller",
        List.of(caller.getName(), caller.isInterrupted(), caller.getContextClassLoader()));
    all.put(
        "root logger",
        Arrays.asList(root.getLevel(), root.getFilter(), List.of(root.getHandlers())));
    all.put("streams", List.of(System.in, System.out, System.err));
    all.put("providers", Arrays.toString(Security.getProviders()));
    all.put(
        "network",
        Arrays.asList(
            SSLContext.getDefault(), ProxySelector.getDefault(), Authenticator.getDefault()));
    all.put("locale", List.of(Locale.getDefault(), TimeZone.getDefault()));
    all.put(
        "VM options",
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getDiagnosticOptions()
            .toString());
    all.put("hooks", JvmResourceSnapshot.capture().hooks());
    // Security has no method that lists its properties.
    Field security = Security.class.getDeclaredField("props");
    security.setAccessible(true);
    ((Map<?, ?>) security.get(null)).forEach((name, value) -> all.put("security " + name, value));
    System.getProperties().forEach((name, value) -> all.put("system " + name, value));
    return all;
  }
}
