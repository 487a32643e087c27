package io.tidemark.server.testing;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.EmbeddingOptions;
import io.tidemark.server.Member;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A single-member cluster in this JVM, with a gRPC channel to it. */
public final class SingleMemberCluster implements AutoCloseable {
  public final Member member;
  public final ManagedChannel channel;

  private SingleMemberCluster(Member member) {
    this.member = member;
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPorts().get(0))
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  public static SingleMemberCluster start(Path data, String... flags) throws Exception {
    return start(config(data, List.of(), flags));
  }

  public static SingleMemberCluster start(MemberConfig config) throws Exception {
    Member member =
        Member.start(
            config,
            EmbeddingOptions.defaults()
                .withFatalErrorHandler(SingleMemberCluster::failOnFatalError));
    member.ready().get(60, TimeUnit.SECONDS);
    if (config.bootstrap().initialCluster().size() == 1) {
      awaitHighestLevel(member);
    }
    return new SingleMemberCluster(member);
  }

  /** A new cluster raises its level by itself, which must not happen in the middle of a test. */
  private static void awaitHighestLevel(Member member) {
    assertTimeoutPreemptively(
        Duration.ofSeconds(60),
        () -> Conditions.await(() -> isAtHighestLevel(member)),
        "the feature level was not raised");
  }

  private static boolean isAtHighestLevel(Member member) {
    return member.raft().store().clusterVersion().level().equals(SupportedLevels.OF_PROCESS.max())
        && member.raft().statusReporter().status().appliedIndex() >= appliedByStore(member);
  }

  private static long appliedByStore(Member member) {
    try (ReadView view = member.raft().store().view()) {
      return view.applied().index();
    }
  }

  /** Starts a member without waiting for it to become ready, which may require other members. */
  public static SingleMemberCluster launch(MemberConfig config) throws Exception {
    return new SingleMemberCluster(
        Member.start(
            config,
            EmbeddingOptions.defaults()
                .withFatalErrorHandler(SingleMemberCluster::failOnFatalError)));
  }

  /** Creates the user root with the password {@code r}, and enables authentication. */
  public void enableAuth() {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    var added =
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("r").build());
    var granted =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var enabled = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /**
   * Authenticates as root and returns a channel that sends the token. Requires {@link #enableAuth}.
   */
  public Channel asRoot(String password) {
    return login("root", password);
  }

  /** Authenticates, and returns a channel that sends the token. */
  public Channel login(String user, String password) {
    String token =
        AuthGrpc.newBlockingStub(channel)
            .authenticate(
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /**
   * Returns a configuration that uses free ports.
   *
   * @param others additional {@code name=url} entries for {@code --initial-cluster}
   */
  public static MemberConfig config(Path data, List<String> others, String... extraFlags)
      throws Exception {
    return config("lone", freeUrl(), data, others, extraFlags);
  }

  /** Returns the configuration of a member that joins an existing cluster. */
  public static MemberConfig joiningConfig(String name, Path data, String others) throws Exception {
    return config(name, freeUrl(), data, List.of(others), "--initial-cluster-state=existing");
  }

  /**
   * Returns the configurations of a two-member cluster, with data directories under {@code data}.
   */
  public static List<MemberConfig> twoMemberConfigs(Path data) throws Exception {
    String a = freeUrl();
    String b = freeUrl();
    return List.of(
        config("a", a, data.resolve("a"), List.of("b=" + b)),
        config("b", b, data.resolve("b"), List.of("a=" + a)));
  }

  private static String freeUrl() throws Exception {
    return "http://127.0.0.1:" + FreePorts.take();
  }

  public static MemberConfig config(
      String name, String peer, Path data, List<String> others, String... extraFlags) {
    List<String> cluster = new ArrayList<>(List.of(name + "=" + peer));
    cluster.addAll(others);
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--data-dir=" + data,
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:2379",
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + String.join(",", cluster)));
    flags.addAll(List.of(extraFlags));
    ConfigResult result = MemberConfigReader.read(flags.toArray(String[]::new), Map.of());
    if (result instanceof ConfigResult.Valid valid) {
      return valid.config();
    }
    throw new IllegalArgumentException(result.toString());
  }

  private static void failOnFatalError(String member, String what, Throwable cause) {
    throw new AssertionError(member + ": " + what, cause);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    member.close();
  }
}
