package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.PortAllocator;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a client that exhausts a queue or a memory budget of a small member gets all the
 * rejections, and another client none.
 */
@Tag("long")
@ResourceIntensive
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class FairnessIT {
  private static final int QUIET_ROUNDS = 100;
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** What the noisy client repeats, and over how many concurrent calls. */
  enum Load {
    LARGE_PUTS(600),
    SMALL_PUTS(3000),
    TINY_PUTS(8000),
    POINT_READS(8000),
    SCANS(3000);

    final int concurrency;

    Load(int concurrency) {
      this.concurrency = concurrency;
    }
  }

  private final Map<String, LongAdder> noisyErrors = new ConcurrentHashMap<>();
  private final CountDownLatch rejected = new CountDownLatch(1);
  private volatile boolean stopped;

  @ParameterizedTest
  @EnumSource
  void oneConnectionCannotShutOutAnother(Load load) throws Exception {
    try (ProcessCluster cluster = ClusterSpec.of(1).flags("--memory-bytes=536870912").start();
        MemberClient noisy = MemberClient.connect(cluster.member(0).spec().clientUrl().getPort())) {
      run(load, List.of(noisy.channel()), cluster.client(0));
      assertTrue(
          cluster.metrics(0).get("tidemark_client_rejections_total{client=\"127.0.0.1\"}") > 0);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SMALL_PUTS", "SCANS"})
  void userGetsOneShareOverManyConnections(Load load) throws Exception {
    List<MemberClient> connections = new ArrayList<>();
    URI metricsUrl = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    try (ProcessCluster cluster =
        ClusterSpec.of(1)
            .flags("--memory-bytes=536870912", "--listen-metrics-urls=" + metricsUrl)
            .start()) {
      AuthGrpc.AuthBlockingStub auth = cluster.client(0).auth();
      for (String user : List.of("root", "noisy")) {
        var added =
            auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(user).setPassword("secret").build());
        var granted =
            auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole("root").build());
      }
      var enabled = auth.authEnable(AuthEnableRequest.getDefaultInstance());
      Metadata token = new Metadata();
      token.put(
          TOKEN,
          auth.authenticate(
                  AuthenticateRequest.newBuilder().setName("noisy").setPassword("secret").build())
              .getToken());
      List<Channel> channels = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        connections.add(MemberClient.connect(cluster.member(0).spec().clientUrl().getPort()));
        channels.add(
            ClientInterceptors.intercept(
                connections.get(i).channel(), MetadataUtils.newAttachHeadersInterceptor(token)));
        var first =
            KVGrpc.newBlockingStub(channels.get(i))
                .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
      }
      run(load, channels, cluster.client(0).login("root", "secret"));
      MemberMetrics metrics = MemberMetrics.of(metricsUrl);
      assertTrue(metrics.get("tidemark_client_rejections_total{client=\"user:noisy\"}") > 0);
      assertEquals(0, metrics.get("tidemark_client_rejections_total{client=\"user:root\"}"));
    } finally {
      connections.forEach(MemberClient::close);
    }
  }

  private void run(Load load, List<Channel> channels, MemberClient quiet)
      throws InterruptedException {
    for (int i = 0; i < 20; i++) {
      TxnRequest.Builder fill = TxnRequest.newBuilder();
      for (int key = 0; key < 100; key++) {
        fill.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("scan/" + i + "/" + key));
      }
      quiet.txn(fill.build()).orThrow();
    }
    try {
      for (int i = 0; i < load.concurrency; i++) {
        repeat(load, KVGrpc.newFutureStub(channels.get(i % channels.size())));
      }
      rejected.await();
      long slowestNanos = 0;
      for (int i = 0; i < QUIET_ROUNDS; i++) {
        long startNanos = System.nanoTime();
        quiet.put("quiet", "v" + i).orThrow();
        assertEquals("v" + i, quiet.get("quiet").orThrow().getKvs(0).getValue().toStringUtf8());
        assertEquals(2000, quiet.range(scan()).orThrow().getCount());
        slowestNanos = Math.max(slowestNanos, System.nanoTime() - startNanos);
      }
      System.out.println(
          load + ": slowest round " + slowestNanos / 1_000_000 + " ms; " + noisyErrors);
      assertEquals(Set.of(EtcdError.TOO_MANY_REQUESTS.message()), noisyErrors.keySet());
    } finally {
      stopped = true;
    }
  }

  private static String describe(Status status) {
    return status.getDescription() + (status.getCause() == null ? "" : ": " + status.getCause());
  }

  private static RangeRequest scan() {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("scan/"))
        .setRangeEnd(ByteString.copyFromUtf8("scan0"))
        .setSortTarget(RangeRequest.SortTarget.MOD)
        .setLimit(1)
        .build();
  }

  private static PutRequest put(int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("noisy"))
        .setValue(UnsafeByteOperations.unsafeWrap(new byte[valueBytes]))
        .build();
  }

  private void repeat(Load load, KVGrpc.KVFutureStub kv) {
    if (stopped) {
      return;
    }
    ListenableFuture<?> call =
        switch (load) {
          case LARGE_PUTS -> kv.put(put(100_000));
          case SMALL_PUTS -> kv.put(put(30_000));
          case TINY_PUTS -> kv.put(put(1));
          case POINT_READS ->
              kv.range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
          case SCANS -> kv.range(scan());
        };
    call.addListener(
        () -> {
          try {
            call.get();
            repeat(load, kv);
          } catch (ExecutionException | InterruptedException e) {
            noisyErrors
                .computeIfAbsent(describe(Status.fromThrowable(e)), absent -> new LongAdder())
                .increment();
            rejected.countDown();
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> repeat(load, kv));
          }
        },
        Runnable::run);
  }
}
