package io.tidemark.it.kv;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Suppliers;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.process.MemberSpec;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The columns of {@link FairnessIT}: what a user of normal priority does during an attack. */
enum Victim {
  PUT,
  GET,
  /** A put, and the arrival of its event. */
  WATCH_EVENT,
  KEEP_ALIVE,
  READYZ;

  static final String USER = "victim";
  static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int SMALL_BYTES = 100;
  private static final int LARGE_BYTES = 100 << 10;

  /** Writes the keys that the victims read. */
  static void writeKeys(MemberClient client) {
    for (int bytes : new int[] {SMALL_BYTES, LARGE_BYTES}) {
      client.put(Attacker.put("victim/get/" + bytes, bytes)).orThrow();
    }
  }

  /**
   * Performs the operation once, and throws if it fails. Every second round uses a large value, and
   * every third a new connection with new streams.
   */
  void run(Session established, int round) throws Exception {
    int bytes = round % 2 == 0 ? SMALL_BYTES : LARGE_BYTES;
    if (round % 3 != 2) {
      run(established, bytes, false);
      return;
    }
    try (Session fresh = new Session(established.member, established.token, established.lease)) {
      run(fresh, bytes, true);
    }
  }

  private void run(Session session, int bytes, boolean fresh) throws Exception {
    MemberClient client = session.client;
    switch (this) {
      case PUT -> client.put(Attacker.put("victim/put", bytes)).orThrow();
      case GET ->
          assertEquals(
              bytes, client.get("victim/get/" + bytes).orThrow().getKvs(0).getValue().size());
      case WATCH_EVENT -> {
        WatchProbe watch = session.watch();
        long revision =
            client
                .put(Attacker.put(session.watchedKey(), bytes))
                .orThrow()
                .getHeader()
                .getRevision();
        await(
            watch,
            "the event",
            response ->
                response.getEventsList().stream()
                    .anyMatch(event -> event.getKv().getModRevision() == revision));
      }
      case KEEP_ALIVE ->
          assertTrue(session.keepAlive().get(TIMEOUT.toMillis(), MILLISECONDS).getTTL() > 0, "TTL");
      case READYZ -> {
        var http =
            (HttpURLConnection)
                session.member.clientUrl().resolve("/readyz").toURL().openConnection();
        http.setConnectTimeout((int) TIMEOUT.toMillis());
        http.setReadTimeout((int) TIMEOUT.toMillis());
        // The JDK reuses connections, so closing this one makes the next probe open a new one.
        http.setRequestProperty("Connection", fresh ? "close" : "keep-alive");
        assertEquals(200, http.getResponseCode(), "HTTP status");
        http.getInputStream().close();
      }
    }
  }

  private static WatchResponse await(
      WatchProbe watch, String description, Predicate<WatchResponse> wanted) {
    return watch.awaitState(
        description, all -> all.stream().filter(wanted).findFirst().orElse(null), TIMEOUT);
  }

  /** A connection of the victim, whose two streams open on their first use. Thread-safe. */
  static final class Session implements AutoCloseable, StreamObserver<LeaseKeepAliveResponse> {
    private final MemberSpec member;
    private final String token;
    private final long lease;
    private final MemberClient client;
    private final Supplier<WatchProbe> watch;
    private final Supplier<StreamObserver<LeaseKeepAliveRequest>> keepAlives;
    private final Queue<CompletableFuture<LeaseKeepAliveResponse>> pending =
        new ConcurrentLinkedQueue<>();
    private final CompletableFuture<LeaseKeepAliveResponse> streamFailure =
        new CompletableFuture<>();

    Session(MemberSpec member, String token, long lease) {
      this.member = member;
      this.token = token;
      this.lease = lease;
      client = MemberClient.connect(member.clientPort()).withToken(token).withTimeout(TIMEOUT);
      watch = Suppliers.memoize(() -> client.watch().create(watchedKey(), "", 0));
      keepAlives =
          Suppliers.memoize(
              () -> LeaseGrpc.newStub(client.lease().getChannel()).leaseKeepAlive(this));
    }

    void openStreams() throws Exception {
      watch();
      KEEP_ALIVE.run(this, 0);
    }

    private String watchedKey() {
      return "victim/watch/" + member.name();
    }

    private WatchProbe watch() {
      assertEquals(
          "", await(watch.get(), "the watch", WatchResponse::getCreated).getCancelReason());
      return watch.get();
    }

    private synchronized CompletableFuture<LeaseKeepAliveResponse> keepAlive() {
      CompletableFuture<LeaseKeepAliveResponse> response = new CompletableFuture<>();
      pending.add(response);
      keepAlives.get().onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      return response.applyToEither(streamFailure, first -> first);
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      pending.remove().complete(response);
    }

    @Override
    public void onError(Throwable failure) {
      streamFailure.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      onError(new AssertionError("the member ended the keep-alive stream"));
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
