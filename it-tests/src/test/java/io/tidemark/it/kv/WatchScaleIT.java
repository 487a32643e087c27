package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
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
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests one member at the scale that etcd states as its goal for watches
 * (https://etcd.io/docs/v3.6/benchmarks/etcd-3-watch-memory-benchmark/), and prints the heap that
 * each connection, stream and watcher takes. Needs 12 GiB of memory and 17,000 file descriptors per
 * process.
 */
@Tag("long")
@ResourceIntensive
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class WatchScaleIT {
  private static final int CONNECTIONS = 10_000;
  private static final int STREAMS = 100_000;
  private static final int WATCHERS = Integer.getInteger("watchers", 10_000_000);
  private static final int MAX_PENDING_REQUESTS = 20_000;
  private static final int MAX_PENDING_CONNECTIONS = 200;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Semaphore permits = new Semaphore(MAX_PENDING_REQUESTS);
  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final Queue<String> errors = new ConcurrentLinkedQueue<>();

  /** Releases a permit when a stream has opened, and when a watcher has been created. */
  private final ClientCall.Listener<WatchResponse> listener =
      new ClientCall.Listener<>() {
        @Override
        public void onHeaders(Metadata headers) {
          permits.release();
        }

        @Override
        public void onMessage(WatchResponse response) {
          events.addAll(response.getEventsList());
          if (response.getCanceled()) {
            errors.add(response.getCancelReason());
          }
          if (response.getCreated()) {
            permits.release();
          }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
          errors.add(status.toString());
        }
      };

  @Test
  void servesPutsBesideTenMillionWatchers() throws Exception {
    List<ManagedChannel> channels = new ArrayList<>();
    try (ProcessCluster cluster =
        ClusterSpec.of(1)
            .start(member ->
                member.withEnvironment(
                    Map.of("TIDEMARK_JVM_FLAGS", "-Xmx16g -XX:MaxDirectMemorySize=2g")))) {
      InetSocketAddress address =
          new InetSocketAddress("127.0.0.1", cluster.member(0).spec().clientPort());
      for (int i = 0; i < CONNECTIONS; i++) {
        channels.add(
            NettyChannelBuilder.forAddress(address)
                .directExecutor()
                .disableRetry()
                .flowControlWindow(4 << 20)
                .usePlaintext()
                .build());
      }
      cluster.client(0).put("warm-up", "").orThrow();
      long empty = cluster.member(0).liveHeapBytes();
      connect(channels);
      long connected = cluster.member(0).liveHeapBytes();
      List<ClientCall<WatchRequest, WatchResponse>> streams = openStreams(channels);
      long streaming = cluster.member(0).liveHeapBytes();
      long startNanos = System.nanoTime();
      for (int stream = 0; stream < STREAMS; stream++) {
        createWatchers(streams.get(stream), stream);
      }
      awaitResponses();
      long createSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
      long watching = cluster.member(0).liveHeapBytes();
      assertEquals(STREAMS, cluster.metrics(0).get("etcd_debugging_mvcc_watch_stream_total"));
      assertEquals(WATCHERS, cluster.metrics(0).get("tidemark_watch_synced_watchers"));

      long[] nanos = putAndAwaitEvents(cluster.client(0));
      assertEquals(List.of(), List.copyOf(errors));
      System.out.printf(
          "heap per connection %d B, stream %d B, watcher %d B; resident %d MiB; watchers created in %d s; put to event p50 %.1f ms, p99 %.1f ms%n",
          (connected - empty) / CONNECTIONS,
          (streaming - connected) / STREAMS,
          (watching - streaming) / WATCHERS,
          cluster.metrics(0).get("process_resident_memory_bytes") >> 20,
          createSeconds,
          nanos[nanos.length / 2] / 1e6,
          nanos[nanos.length * 99 / 100] / 1e6);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static void connect(List<ManagedChannel> channels) throws Exception {
    Queue<Future<?>> pending = new ArrayDeque<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      pending.add(
          KVGrpc.newFutureStub(channels.get(i))
              .range(RangeRequest.newBuilder().setKey(key(i)).build()));
      if (pending.size() == MAX_PENDING_CONNECTIONS) {
        pending.remove().get();
      }
    }
    for (Future<?> range : pending) {
      range.get();
    }
  }

  private List<ClientCall<WatchRequest, WatchResponse>> openStreams(List<ManagedChannel> channels)
      throws InterruptedException {
    List<ClientCall<WatchRequest, WatchResponse>> streams = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      acquire(1);
      ClientCall<WatchRequest, WatchResponse> call =
          channels.get(i % CONNECTIONS).newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      call.start(listener, new Metadata());
      call.request(Integer.MAX_VALUE);
      streams.add(call);
    }
    awaitResponses();
    return streams;
  }

  private void createWatchers(ClientCall<WatchRequest, WatchResponse> call, int stream)
      throws InterruptedException {
    acquire(WATCHERS / STREAMS);
    for (int i = stream; i < WATCHERS; i += STREAMS) {
      call.sendMessage(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key(i)))
              .build());
    }
  }

  /** Returns the sorted times from sending a put until its event has arrived. */
  private long[] putAndAwaitEvents(MemberClient client) throws InterruptedException {
    long[] nanos = new long[2000];
    Random random = new Random(1);
    for (int i = 0; i < nanos.length; i++) {
      ByteString key = key(random.nextInt(WATCHERS));
      long startNanos = System.nanoTime();
      long revision = client.put(key.toStringUtf8(), "v").orThrow().getHeader().getRevision();
      KeyValue changed = events.take().getKv();
      nanos[i] = System.nanoTime() - startNanos;
      assertEquals(key, changed.getKey());
      assertEquals(revision, changed.getModRevision());
    }
    Arrays.sort(nanos);
    return nanos;
  }

  private void awaitResponses() throws InterruptedException {
    acquire(MAX_PENDING_REQUESTS);
    permits.release(MAX_PENDING_REQUESTS);
  }

  private void acquire(int count) throws InterruptedException {
    assertNull(errors.peek());
    assertTrue(
        permits.tryAcquire(count, TIMEOUT.toSeconds(), TimeUnit.SECONDS),
        () -> "no response; first error: " + errors.peek());
  }

  private static ByteString key(int index) {
    return ByteString.copyFromUtf8("/scale/" + (100_000_000 + index));
  }
}
