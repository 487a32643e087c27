package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests priorities, coalescing and events without values on a member process. */
@Tag("kv")
@ResourceIntensive
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class WatchOptionsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(100));
  private static final int STORM_CONNECTIONS = 100;
  private static final int STORM_WATCHERS = 100_000;
  private static final int STORM_KEYS = 10_000;
  private static final int STORM_UPDATES_PER_KEY = 50;

  @Test
  void optionsWorkThroughGrpcAndTheGateway() throws Exception {
    try (ProcessCluster cluster = ClusterSpec.of(1).start()) {
      MemberClient client = cluster.client(0);
      for (String key : List.of("a", "b", "a", "c")) {
        client.put(key, "value").orThrow();
      }
      client.delete("b").orThrow();
      Channel channel =
          withHeader(
              withHeader(client.channel(), ClientOptions.COALESCE_HEADER, "true"),
              ClientOptions.KEYS_ONLY_HEADER,
              "true");
      BlockingClientCall<WatchRequest, WatchResponse> call =
          WatchGrpc.newBlockingV2Stub(channel).watch();
      call.write(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchProbe.request("a", "z", 2).setPrevKv(true))
              .build());
      assertTrue(Objects.requireNonNull(call.read()).getCreated());
      assertEquals(List.of("PUT a 4 2", "PUT c 5 0", "DELETE b 6 3"), describe(call.read()));
      Await.until(
          "a synced watcher",
          TIMEOUT,
          () -> cluster.metrics(0).get("tidemark_watch_synced_watchers") == 1);
      client.put("c", "live").orThrow();
      assertEquals(List.of("PUT c 7 5"), describe(call.read()));
      Await.until(
          "the delay of the one live response",
          TIMEOUT,
          () -> cluster.metrics(0).get("tidemark_watch_send_delay_seconds_count") == 1);
      assertEquals(
          1, cluster.metrics(0).get("tidemark_client_watch_streams{client=\"127.0.0.1\"}"));
      assertEquals(
          "[{\"kv\":{\"key\":\"YQ==\",\"create_revision\":\"2\",\"mod_revision\":\"4\",\"version\":\"2\"}}]",
          eventsFromGateway(cluster));
    }
  }

  private static List<String> describe(@Nullable WatchResponse response) {
    return Objects.requireNonNull(response).getEventsList().stream()
        .map(WatchOptionsIT::describe)
        .toList();
  }

  private static String describe(Event event) {
    assertEquals(ByteString.EMPTY, event.getKv().getValue().concat(event.getPrevKv().getValue()));
    return String.format(
        "%s %s %d %d",
        event.getType(),
        event.getKv().getKey().toStringUtf8(),
        event.getKv().getModRevision(),
        event.getPrevKv().getModRevision());
  }

  private static String eventsFromGateway(ProcessCluster cluster) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.endpoint(0) + "/v3/watch"))
            .header("Grpc-Metadata-" + ClientOptions.COALESCE_HEADER, "true")
            .header("Grpc-Metadata-" + ClientOptions.KEYS_ONLY_HEADER, "true")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"create_request\":{\"key\":\"YQ==\",\"start_revision\":2}}"))
            .build();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    try (Stream<String> lines = http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      String line = lines.filter(text -> text.contains("events")).findFirst().orElseThrow();
      return JsonParser.parseString(line)
          .getAsJsonObject()
          .getAsJsonObject("result")
          .get("events")
          .toString();
    }
  }

  @Test
  @Tag("long")
  void millionUpdatesReachSlowClientAsFewThousandEvents() throws Exception {
    try (ProcessCluster cluster = ClusterSpec.of(1).start()) {
      // Events in the client's flow control window have left the member and cannot be coalesced.
      ManagedChannel channel = channelTo(cluster).flowControlWindow(64 << 10).build();
      try {
        BlockingClientCall<WatchRequest, WatchResponse> call =
            WatchGrpc.newBlockingV2Stub(withHeader(channel, ClientOptions.COALESCE_HEADER, "true"))
                .watch();
        call.write(create("key", "kez", 2));
        assertTrue(Objects.requireNonNull(call.read()).getCreated());
        long last = write(cluster.client(0), 1_000_000, 125, i -> "key" + i % 1_000);

        Map<ByteString, KeyValue> mirror = new HashMap<>();
        int events = 0;
        for (long revision = 0; revision < last; ) {
          WatchResponse response = Objects.requireNonNull(call.read());
          response
              .getEventsList()
              .forEach(event -> mirror.put(event.getKv().getKey(), event.getKv()));
          events += response.getEventsCount();
          revision = response.getHeader().getRevision();
          RangeRequest list =
              RangeRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("key"))
                  .setRangeEnd(ByteString.copyFromUtf8("kez"))
                  .setRevision(revision)
                  .build();
          assertEquals(
              Set.copyOf(cluster.client(0).range(list).orThrow().getKvsList()),
              Set.copyOf(mirror.values()));
        }
        System.out.println("1,000,000 updates of 1,000 keys arrived as " + events + " events");
        assertTrue(events <= 5_000, "events: " + events);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  @Tag("long")
  void highStreamOvertakesReconnectStorm() throws Exception {
    try (ProcessCluster cluster =
        ClusterSpec.of(1)
            .start(member -> member.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", "-Xmx2g")))) {
      write(
          cluster.client(0), STORM_KEYS * STORM_UPDATES_PER_KEY, 20, i -> stormKey(i % STORM_KEYS));
      long without = catchUpMillis(cluster, "normal", "normal");
      long with = catchUpMillis(cluster, "low", "high");
      assertTrue(10 * with <= without, with + " ms with priorities, " + without + " ms without");
    }
  }

  private static String stormKey(int index) {
    return String.format("key%04d", index);
  }

  /**
   * Starts a storm of single-key watchers from old revisions, and then one stream that resumes
   * watches of 100 of those keys. Returns the time until that stream has all its events, after the
   * storm has got all of its own.
   */
  private static long catchUpMillis(ProcessCluster cluster, String stormPriority, String priority)
      throws Exception {
    List<ManagedChannel> channels =
        Stream.generate(() -> channelTo(cluster).build()).limit(STORM_CONNECTIONS + 1).toList();
    try {
      Progress storm = new Progress(STORM_WATCHERS);
      long stormStart = System.nanoTime();
      List<StreamObserver<WatchRequest>> streams = new ArrayList<>();
      for (int i = 0; i < STORM_CONNECTIONS; i++) {
        streams.add(open(channels.get(i), stormPriority, storm));
      }
      Progress single = new Progress(100);
      StreamObserver<WatchRequest> stream = open(channels.get(STORM_CONNECTIONS), priority, single);
      Random random = new Random(1);
      for (int i = 0; i < STORM_WATCHERS; i++) {
        streams
            .get(i % STORM_CONNECTIONS)
            .onNext(create(stormKey(random.nextInt(STORM_KEYS)), "", 2 + random.nextInt(2_000)));
      }
      assertTrue(storm.created.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS));

      long start = System.nanoTime();
      long stormEventsBefore = storm.events.get();
      for (int i = 0; i < 100; i++) {
        stream.onNext(create(stormKey(i), "", 2));
      }
      assertTrue(single.caughtUp.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
      long stormEvents = storm.events.get() - stormEventsBefore;
      assertEquals(100 * STORM_UPDATES_PER_KEY, single.events.get());
      assertTrue(stormEvents > 0, "the storm starved");
      assertTrue(storm.caughtUp.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      System.out.printf(
          "%s stream: %d ms; %s storm: %d events meanwhile, %d ms in all%n",
          priority,
          millis,
          stormPriority,
          stormEvents,
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stormStart));
      return millis;
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      Await.until(
          "no watchers",
          TIMEOUT,
          () -> cluster.metrics(0).get("etcd_debugging_mvcc_watcher_total") == 0);
    }
  }

  /** Counts the watchers that were created, and those that have the last update of their key. */
  private static final class Progress implements StreamObserver<WatchResponse> {
    final CountDownLatch created;
    final CountDownLatch caughtUp;
    final AtomicLong events = new AtomicLong();

    Progress(int watchers) {
      created = new CountDownLatch(watchers);
      caughtUp = new CountDownLatch(watchers);
    }

    @Override
    public void onNext(WatchResponse response) {
      int count = response.getEventsCount();
      events.addAndGet(count);
      if (response.getCreated() && !response.getCanceled()) {
        created.countDown();
      } else if (count > 0
          && response.getEvents(count - 1).getKv().getVersion() == STORM_UPDATES_PER_KEY) {
        caughtUp.countDown();
      }
    }

    @Override
    public void onError(Throwable failure) {} // The latches time out.

    @Override
    public void onCompleted() {}
  }

  /** Writes transactions of puts, and returns the last revision. */
  private static long write(MemberClient client, int puts, int putsPerTxn, IntFunction<String> keys)
      throws Exception {
    KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(client.channel());
    Deque<Future<TxnResponse>> pending = new ArrayDeque<>();
    long last = 0;
    for (int i = 0; i < puts; ) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      do {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8(keys.apply(i++)))
            .setValue(VALUE);
      } while (i % putsPerTxn != 0);
      pending.add(kv.txn(txn.build()));
      while (pending.size() > (i < puts ? 1_000 / putsPerTxn : 0)) {
        last = Math.max(last, pending.remove().get().getHeader().getRevision());
      }
    }
    return last;
  }

  private static NettyChannelBuilder channelTo(ProcessCluster cluster) {
    return NettyChannelBuilder.forTarget(cluster.endpoint(0)).usePlaintext().directExecutor();
  }

  private static StreamObserver<WatchRequest> open(
      Channel channel, String priority, Progress progress) {
    return WatchGrpc.newStub(withHeader(channel, ClientOptions.PRIORITY_HEADER, priority))
        .watch(progress);
  }

  private static Channel withHeader(Channel channel, String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static WatchRequest create(String key, String rangeEnd, long startRevision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchProbe.request(key, rangeEnd, startRevision))
        .build();
  }
}
