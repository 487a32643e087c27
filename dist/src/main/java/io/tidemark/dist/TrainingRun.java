package io.tidemark.dist;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.server.Main;
import io.tidemark.server.Member;
import io.tidemark.server.logging.LoggingConfigurator;
import io.tidemark.server.transport.SelfSignedCertificates;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Exercises what a member does at startup and in production, and what {@code tidemarkctl} does, so
 * that the JVM can write one AOT cache when it exits. {@code bin/train} runs this class.
 *
 * <p>A leader and two followers run in this JVM on loopback ports, and all receive requests. One of
 * them restarts from its data directory, and then the leader fails. The run is done once in
 * plaintext, and once with mutual TLS for clients and peers.
 */
public final class TrainingRun {
  private static final long READY_TIMEOUT_SECONDS = 120;
  private static final int MEMBERS = 3;

  /**
   * The writes of each of the four phases. Together they exceed the 5,000 calls after which HotSpot
   * optimizes a method. Without profiles, a few writes suffice to load the classes.
   */
  private static final int WRITES = Boolean.getBoolean("tidemark.trainProfiles") ? 2000 : 100;

  private final List<String> clientUrls;
  private final List<String> peerUrls;

  private final Path directory;
  private final boolean tls;

  private TrainingRun(Path directory, String scheme) throws IOException {
    this.directory = directory.resolve(scheme);
    this.tls = scheme.equals("https");
    List<String> urls = freeUrls(scheme, 2 * MEMBERS);
    this.clientUrls = urls.subList(0, MEMBERS);
    this.peerUrls = urls.subList(MEMBERS, 2 * MEMBERS);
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
    try (Member first = Member.start(config(0));
        Member second = Member.start(config(1))) {
      try (Member third = Member.start(config(2))) {
        awaitReady(first, second, third);
        ctl("put key value");
        load();
        ctl("lease grant 60");
        ctl("del key --prev-kv");
      }
      try (Member restarted = Member.start(config(2))) {
        awaitReady(restarted);
        ctl("get key --prefix --write-out=json");
        ctl("member list --write-out=table");
        ctl("endpoint status");
        if (!tls) {
          URL health = URI.create(clientUrls.get(0) + "/health").toURL();
          ((HttpURLConnection) health.openConnection(Proxy.NO_PROXY)).getResponseCode();
        }
        Stream.of(first, second, restarted)
            .filter(Member::isLeader)
            .limit(1)
            .forEach(Member::abort);
        ctl("put key value");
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
    String client = clientUrls.get(member);
    String peer = peerUrls.get(member);
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=m" + member,
                "--data-dir=" + directory.resolve("m" + member),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=m0=%s,m1=%s,m2=%s".formatted(peerUrls.toArray())));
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
    args.add("--endpoints=" + String.join(",", clientUrls));
    if (tls) {
      args.addAll(certificateFlags("--cacert", "--cert", "--key"));
    }
    io.tidemark.ctl.CtlMain.run(
        args.toArray(String[]::new), Map.of(), System.in, System.out, System.err);
  }

  /** Sends the {@link TrainingLoad} to all members. */
  private void load() throws Exception {
    List<ManagedChannel> channels = new ArrayList<>();
    for (String url : clientUrls) {
      NettyChannelBuilder channel =
          NettyChannelBuilder.forTarget(URI.create(url).getAuthority())
              .proxyDetector(address -> null)
              .directExecutor();
      channels.add((tls ? channel.sslContext(clientTls()) : channel.usePlaintext()).build());
    }
    TrainingLoad load = new TrainingLoad(channels);
    load.run(1, WRITES); // one command in most Raft entries, as under a modest load
    load.run(8, WRITES);
    if (!tls) {
      new BulkTrainingLoad(channels.getFirst()).run(4 * WRITES);
    }
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private SslContext clientTls() throws IOException, GeneralSecurityException {
    Path certificate = SelfSignedCertificates.certificateFile(directory);
    return GrpcSslContexts.forClient()
        .trustManager(ClientTls.trustManager(certificate))
        .keyManager(ClientTls.keyManager(certificate, SelfSignedCertificates.keyFile(directory)))
        .build();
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
