package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the smallest member serves unpaged ranges that it cannot build on its heap. */
@Tag("kv")
@SuppressWarnings("NullAway.Init")
class LargeRangeIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int KEYS = 60;
  private static final RangeRequest ALL = OverloadIT.prefix("large");

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;
  private static MemberClient client;

  /** Stores 30 MB, in runs of tiny and of the largest values. */
  @BeforeAll
  static void start() {
    cluster = CLUSTERS.start(ClusterSpec.of(1).flags("--memory-bytes=" + (256 << 20)));
    client = cluster.client(0).withTimeout(TIMEOUT);
    for (int i = 0; i < KEYS; i++) {
      String key = "large/" + (1000 + i);
      client.put(key, i % 30 < 20 ? key : key.repeat(150_000)).orThrow();
    }
  }

  @Test
  void responseEqualsThePages() {
    long revision =
        client
            .range(ALL.toBuilder().setCountOnly(true).build())
            .orThrow()
            .getHeader()
            .getRevision();
    for (RangeRequest request :
        List.of(
            ALL,
            ALL.toBuilder().setLimit(25).build(),
            ALL.toBuilder().setRevision(28).build(),
            ALL.toBuilder().setMinCreateRevision(28).setLimit(28).build())) {
      RangeResponse whole = client.range(request).orThrow();
      assertEquals(revision, whole.getHeader().getRevision());
      assertTrue(paged(request).equals(whole), request::toString);
    }
  }

  private static RangeResponse paged(RangeRequest request) {
    RangeResponse.Builder all =
        client.range(request.toBuilder().setLimit(1).build()).orThrow().toBuilder();
    while (all.getMore() && all.getKvsCount() != request.getLimit()) {
      ByteString next =
          all.getKvs(all.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
      RangeResponse page =
          client.range(request.toBuilder().setKey(next).setLimit(1).build()).orThrow();
      all.addAllKvs(page.getKvsList()).setMore(page.getMore());
    }
    return all.build();
  }

  @Test
  void concurrentReadersAreAllServed() {
    RangeRequest request = ALL.toBuilder().setLimit(25).build();
    assertEquals(
        Map.of("25", 6L),
        OverloadIT.concurrently(6, i -> "" + client.range(request).orThrow().getKvsCount()));
  }

  @Test
  void pausedReaderKeepsItsRevisionAndDelaysNoOther() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).spec().clientPort())
            .usePlaintext()
            .flowControlWindow(64 * 1024)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    try {
      CompletableFuture<Void> started = new CompletableFuture<>();
      CompletableFuture<Status> closed = new CompletableFuture<>();
      List<RangeResponse> responses = new ArrayList<>();
      var call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onHeaders(Metadata headers) {
              started.complete(null);
            }

            @Override
            public void onMessage(RangeResponse response) {
              responses.add(response);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              closed.complete(status);
            }
          },
          new Metadata());
      call.sendMessage(ALL);
      call.halfClose();
      started.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

      RangeResponse before = client.range(ALL).orThrow();
      client.put("large/1040", "changed").orThrow();

      call.request(1);
      assertEquals(Status.Code.OK, closed.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).getCode());
      assertTrue(List.of(before).equals(responses));
    } finally {
      channel.shutdownNow();
    }
  }
}
