package io.tidemark.dist;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.server.Main;
import io.tidemark.server.Member;
import io.tidemark.server.logging.LoggingConfigurator;
import io.tidemark.server.transport.tls.SelfSignedCertificates;
import io.tidemark.tools.bench.BenchMain;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Exercises what a member does at startup and in production, and what {@code tidemarkctl} does, so
 * that the JVM can write one AOT cache or CDS archive when it exits. {@code bin/train} runs this
 * class.
 *
 * <p>A leader and a follower run in this JVM on loopback ports, and both receive requests. One of
 * them restarts from its data directory. The run is done once in plaintext, with load, and once
 * with mutual TLS for clients and peers.
 */
public final class TrainingRun {
  private static final long READY_TIMEOUT_SECONDS = 120;

  /** The arguments of {@code tidemark-bench} for each workload. */
  private static final List<String> WORKLOADS =
      List.of(
          "kubernetes --clients=16 --compaction-interval=400ms --duration=1500ms",
          "mixed --clients=16 --no-fill --duration=300ms",
          "list --limit=20 --no-fill --duration=200ms",
          "lease-churn --clients=4 --duration=200ms",
          "lease-keepalive --leases=8 --streams=2 --interval=0s --duration=200ms");

  /** The client and peer URLs of member 0, followed by those of member 1. */
  private final List<String> urls;

  private final Path directory;
  private final boolean tls;

  private TrainingRun(Path directory, String scheme) throws IOException {
    this.directory = directory.resolve(scheme);
    this.tls = scheme.equals("https");
    this.urls = freeUrls(scheme, 4);
  }

  /**
   * Performs the training run and exits with status 0, or 1 if a step failed.
   *
   * @param args one argument: an empty directory for the members' data
   */
  public static void main(String[] args) {
    Main.setDefaultProperties();
    try {
      new TrainingRun(Path.of(args[0]), "http").run();
      new TrainingRun(Path.of(args[0]), "https").run();
    } catch (Exception e) {
      System.err.println("the training run failed: " + e);
      System.exit(1);
    }
    Main.main(new String[] {"--version"});
  }

  private void run() throws Exception {
    if (tls) {
      SelfSignedCertificates.generateIfAbsent(directory, List.of("127.0.0.1"), 1);
    }
    LoggingConfigurator.configure(config(0).logging());
    try (Member first = Member.start(config(0))) {
      try (Member second = Member.start(config(1))) {
        awaitReady(first, second);
        ctl("put key value");
        if (!tls) {
          WORKLOADS.forEach(this::bench);
        }
        ctl("lease grant 60");
        ctl("del key --prev-kv");
      }
      try (Member restarted = Member.start(config(1))) {
        awaitReady(restarted);
        ctl("get key --prefix --write-out=json");
        ctl("member list --write-out=table");
        ctl("endpoint status");
        if (!tls) {
          URL health = URI.create(urls.get(0) + "/health").toURL();
          ((HttpURLConnection) health.openConnection(Proxy.NO_PROXY)).getResponseCode();
        }
      }
    }
  }

  private static void awaitReady(Member... members) throws Exception {
    for (Member member : members) {
      member.ready().get(READY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }

  private MemberConfig config(int member) {
    ConfigResult result = MemberConfigReader.read(flags(member).toArray(String[]::new), Map.of());
    if (result instanceof ConfigResult.Valid valid) {
      return valid.config();
    }
    throw new IllegalStateException(result.toString());
  }

  private List<String> flags(int member) {
    String client = urls.get(2 * member);
    String peer = urls.get(2 * member + 1);
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=m" + member,
                "--data-dir=" + directory.resolve("m" + member),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=m0=" + urls.get(1) + ",m1=" + urls.get(3)));
    if (tls) {
      for (String prefix : List.of("--", "--peer-")) {
        flags.addAll(
            certificateFlags(
                prefix + "trusted-ca-file", prefix + "cert-file", prefix + "key-file"));
        flags.add(prefix + "client-cert-auth");
      }
    }
    return flags;
  }

  /** Returns flags for the one self-signed certificate that serves as CA, server and client. */
  private List<String> certificateFlags(String caFlag, String certFlag, String keyFlag) {
    Path certificate = SelfSignedCertificates.certificateFile(directory);
    return List.of(
        caFlag + "=" + certificate,
        certFlag + "=" + certificate,
        keyFlag + "=" + SelfSignedCertificates.keyFile(directory));
  }

  /**
   * Runs a {@code tidemarkctl} command and ignores its exit code. A failure, for example during an
   * election, only leaves a few classes out of the cache.
   */
  private void ctl(String command) {
    List<String> args = new ArrayList<>(List.of(command.split(" ", -1)));
    args.add("--endpoints=" + urls.get(0) + "," + urls.get(2));
    if (tls) {
      args.addAll(certificateFlags("--cacert", "--cert", "--key"));
    }
    io.tidemark.ctl.CtlMain.run(
        args.toArray(String[]::new), Map.of(), System.in, System.out, System.err);
  }

  /** Runs a {@code tidemark-bench} workload and ignores its exit code, like {@link #ctl}. */
  private void bench(String command) {
    String common =
        " --warmup=0s --key-space=200 --value-bytes=4096 --endpoints="
            + urls.get(0)
            + ","
            + urls.get(2);
    BenchMain.commandLine().execute((command + common).split(" ", -1));
  }

  private static List<String> freeUrls(String scheme, int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      while (sockets.size() < count) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1")));
      }
      return sockets.stream()
          .map(socket -> scheme + "://127.0.0.1:" + socket.getLocalPort())
          .toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }
}
