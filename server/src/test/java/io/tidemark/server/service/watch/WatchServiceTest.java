package io.tidemark.server.service.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCancelRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchProgressRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Tag("slow")
final class WatchServiceTest {
  private static SingleMemberCluster server;
  private static KVGrpc.KVBlockingStub kv;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data);
    kv = KVGrpc.newBlockingStub(server.channel);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** A watch stream that records its responses and final status. */
  private static final class Client implements ClientResponseObserver<WatchRequest, WatchResponse> {
    final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    final CompletableFuture<Status> end = new CompletableFuture<>();
    private @Nullable ClientCallStreamObserver<WatchRequest> stream;

    static Client open(SingleMemberCluster of) {
      return open(of.channel);
    }

    static Client open(Channel channel) {
      Client client = new Client();
      WatchGrpc.newStub(channel).watch(client);
      return client;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> requests) {
      stream = requests;
    }

    ClientCallStreamObserver<WatchRequest> requests() {
      return Objects.requireNonNull(stream);
    }

    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }

    void create(String key, long startRevision) {
      create(
          WatchCreateRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setStartRevision(startRevision)
              .setPrevKv(true));
    }

    void create(WatchCreateRequest.Builder request) {
      requests().onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    WatchResponse next() throws InterruptedException {
      WatchResponse response = responses.poll(20, TimeUnit.SECONDS);
      if (response == null) {
        throw new AssertionError("no response; end: " + end.getNow(null));
      }
      return response;
    }

    void cancel() {
      requests().cancel("done", null);
    }
  }

  private static long put(String key, String value) {
    return kv.put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build())
        .getHeader()
        .getRevision();
  }

  private static void awaitStreams(int count) {
    while (server.member.raft().watchableStore().stats().streams() != count) {
      Thread.onSpinWait();
    }
  }

  /** The lease is either revoked or left to expire. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void leaseEndDeletesKeysInOneRevisionInKeyOrder(boolean revoked) throws Exception {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);
    long lease =
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(revoked ? 600 : 3).build()).getID();
    TxnRequest.Builder attach = TxnRequest.newBuilder();
    for (String name : List.of("c", "a", "b")) {
      ByteString key = ByteString.copyFromUtf8("leased/" + name);
      attach.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(key).setLease(lease);
    }
    long attached = kv.txn(attach.build()).getHeader().getRevision();
    Client client = Client.open(server);
    client.create(
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("leased/"))
            .setRangeEnd(ByteString.copyFromUtf8("leased0"))
            .setStartRevision(attached + 1)
            .setPrevKv(true));
    assertTrue(client.next().getCreated());
    if (revoked) {
      var unused = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
    assertEquals(
        Stream.of("a", "b", "c").map(name -> deletion("leased/" + name, attached, lease)).toList(),
        client.next().getEventsList());
    client.cancel();
  }

  /**
   * Returns the expected delete event for a key whose value equals its name, deleted one revision
   * after its creation.
   */
  private static Event deletion(String name, long createRevision, long lease) {
    ByteString key = ByteString.copyFromUtf8(name);
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(key).setModRevision(createRevision + 1))
        .setPrevKv(
            KeyValue.newBuilder()
                .setKey(key)
                .setValue(key)
                .setCreateRevision(createRevision)
                .setModRevision(createRevision)
                .setVersion(1)
                .setLease(lease))
        .build();
  }

  @Test
  void eventIsReadableWhenItArrives() throws Exception {
    ByteString key = ByteString.copyFromUtf8("readable");
    Client client = Client.open(server);
    client.create("readable", 0);
    assertTrue(client.next().getCreated());
    for (int i = 0; i < 50; i++) {
      var pending =
          KVGrpc.newFutureStub(server.channel).put(PutRequest.newBuilder().setKey(key).build());
      KeyValue sent = client.next().getEvents(0).getKv();
      assertEquals(
          List.of(sent),
          kv.range(RangeRequest.newBuilder().setKey(key).setSerializable(true).build())
              .getKvsList());
      assertEquals(sent.getModRevision(), pending.get().getHeader().getRevision());
    }
    client.cancel();
  }

  @Test
  void watcherLifecycle() throws Exception {
    long before = put("life", "0");
    Client client = Client.open(server);
    client.create("life", 0);
    WatchResponse created = client.next();
    assertTrue(created.getCreated());
    assertEquals(0, created.getWatchId());
    assertEquals(before, created.getHeader().getRevision());
    assertTrue(created.getHeader().getClusterId() != 0);
    long revision = put("life", "1");
    WatchResponse event = client.next();
    assertEquals(revision, event.getHeader().getRevision());
    assertEquals(
        server.member.raft().statusReporter().status().memberId(), event.getHeader().getMemberId());
    assertEquals(1, event.getEventsCount());
    assertEquals("1", event.getEvents(0).getKv().getValue().toStringUtf8());
    assertEquals("0", event.getEvents(0).getPrevKv().getValue().toStringUtf8());
    client
        .requests()
        .onNext(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    WatchResponse progress = client.next();
    assertEquals(-1, progress.getWatchId());
    assertEquals(revision, progress.getHeader().getRevision());
    assertEquals(0, progress.getEventsCount());
    client
        .requests()
        .onNext(
            WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                .build());
    WatchResponse canceled = client.next();
    assertTrue(canceled.getCanceled());
    assertEquals("", canceled.getCancelReason());
    client.cancel();
    awaitStreams(0);
  }

  @Test
  void watchesOfOneKeyGetTheSameEventsUnderTheirOwnIds() throws Exception {
    List<Client> clients = List.of(Client.open(server), Client.open(server), Client.open(server));
    for (Client client : clients) {
      for (int id = 0; id < 2; id++) {
        client.create("same", 0);
        assertTrue(client.next().getCreated());
      }
    }
    for (int round = 0; round < 50; round++) {
      long revision = put("same", "v" + round);
      for (Client client : clients) {
        List<WatchResponse> both = List.of(client.next(), client.next());
        assertEquals(
            List.of(0L, 1L), both.stream().map(WatchResponse::getWatchId).sorted().toList());
        for (WatchResponse response : both) {
          assertEquals(revision, response.getHeader().getRevision());
          assertEquals(1, response.getEventsCount());
          assertEquals(revision, response.getEvents(0).getKv().getModRevision());
          assertEquals(round > 0, response.getEvents(0).hasPrevKv());
        }
      }
    }
    clients.forEach(Client::cancel);
    awaitStreams(0);
  }

  @Test
  void halfClosedStreamKeepsItsEventsUntilCancelled() throws Exception {
    Client client = Client.open(server);
    client.create("half", 0);
    assertTrue(client.next().getCreated());
    client.requests().onCompleted();
    put("half", "1");
    assertEquals("1", client.next().getEvents(0).getKv().getValue().toStringUtf8());
    client.cancel();
    awaitStreams(0);
    // The dispatcher removes the watchers in its next loop iteration.
    while (server.member.raft().watchableStore().stats().watchers() != 0) {
      Thread.onSpinWait();
    }
  }

  @Test
  void rejectedCreateLeavesStreamOpen() throws Exception {
    Client client = Client.open(server);
    client.create("refused", -1);
    WatchResponse rejection = client.next();
    assertTrue(rejection.getCreated() && rejection.getCanceled());
    assertEquals(-1, rejection.getWatchId());
    assertEquals(EtcdError.COMPACTED.message(), rejection.getCancelReason());
    client.create("refused", 0);
    assertEquals(0, client.next().getWatchId());
    client.cancel();
    awaitStreams(0);
  }

  @Test
  void compactedStartIsCreatedAndCancelled() throws Exception {
    put("compacted", "1");
    long last = put("compacted", "2");
    kv.compact(CompactionRequest.newBuilder().setRevision(last).build());
    Client client = Client.open(server);
    client.create("compacted", last - 1);
    assertTrue(client.next().getCreated());
    WatchResponse canceled = client.next();
    assertTrue(canceled.getCanceled());
    assertEquals(last, canceled.getCompactRevision());
    client.cancel();
    awaitStreams(0);
  }

  /** One revision has five delete events of 0.9 MB each, and the message size limit is 2 MiB. */
  @Test
  void fragmentsRevisionOnlyWhenRequested() throws Exception {
    for (int i = 0; i < 5; i++) {
      put("pieces/" + i, "v".repeat(900_000));
    }
    ByteString from = ByteString.copyFromUtf8("pieces/");
    ByteString to = ByteString.copyFromUtf8("pieces0");
    WatchCreateRequest.Builder all =
        WatchCreateRequest.newBuilder().setKey(from).setRangeEnd(to).setPrevKv(true);
    Client whole = Client.open(server);
    whole.create(all);
    Client split = Client.open(server);
    split.create(all.setFragment(true));
    assertTrue(whole.next().getCreated() && split.next().getCreated());
    var deleted =
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(to).build());

    WatchResponse one = whole.next();
    assertFalse(one.getFragment());
    assertEquals(5, one.getEventsCount());
    List<WatchResponse> fragments = List.of(split.next(), split.next(), split.next());
    assertEquals(
        List.of(true, true, false), fragments.stream().map(WatchResponse::getFragment).toList());
    assertEquals(List.of(2, 2, 1), fragments.stream().map(WatchResponse::getEventsCount).toList());
    assertTrue(
        one.getEventsList()
            .equals(
                fragments.stream()
                    .flatMap(fragment -> fragment.getEventsList().stream())
                    .toList()));
    for (WatchResponse fragment : fragments) {
      assertEquals(deleted.getHeader().getRevision(), fragment.getHeader().getRevision());
    }
    whole.cancel();
    split.cancel();
    awaitStreams(0);
  }

  @Test
  void invalidatedTokenKeepsExistingWatchButRejectsNewOnes(@TempDir Path data) throws Exception {
    try (SingleMemberCluster secured = SingleMemberCluster.start(data, "--bcrypt-cost=4")) {
      secured.enableAuth();
      Channel old = secured.asRoot("r");
      Client client = Client.open(old);
      client.create("k", 0);
      assertEquals(0, client.next().getWatchId());
      var changed =
          AuthGrpc.newBlockingStub(old)
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("root")
                      .setPassword("s")
                      .build());

      client.create("k", 0);
      WatchResponse rejection = client.next();
      assertTrue(rejection.getCreated() && rejection.getCanceled());
      assertEquals(-1, rejection.getWatchId());
      assertEquals(
          "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
          rejection.getCancelReason());
      long revision =
          KVGrpc.newBlockingStub(secured.asRoot("s"))
              .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build())
              .getHeader()
              .getRevision();
      WatchResponse event = client.next();
      assertEquals(0, event.getWatchId());
      assertEquals(revision, event.getEvents(0).getKv().getModRevision());
    }
  }

  /** The client pipelines thousands of create requests before it reads any response. */
  @Test
  void createResponsesKeepRequestOrder() throws Exception {
    Client client = Client.open(server);
    int count = 5000;
    for (int i = 0; i < count; i++) {
      client.create("many/" + i, 0);
    }
    for (int i = 0; i < count; i++) {
      assertEquals(i, client.next().getWatchId());
    }
    client.cancel();
    awaitStreams(0);
  }

  /**
   * A client that stops reading is subject to backpressure, and misses no events when it resumes.
   */
  @Test
  void stalledClientCatchesUp() throws Exception {
    List<WatchResponse> received = new ArrayList<>();
    CompletableFuture<Void> all = new CompletableFuture<>();
    int writes = 200;
    String value = "v".repeat(50_000);
    ClientCallStreamObserver<WatchRequest>[] stream = newArray();
    WatchGrpc.newStub(server.channel)
        .watch(
            new ClientResponseObserver<WatchRequest, WatchResponse>() {
              private int events;

              @Override
              public void beforeStart(ClientCallStreamObserver<WatchRequest> requests) {
                stream[0] = requests;
                requests.disableAutoRequestWithInitial(1);
              }

              @Override
              public void onNext(WatchResponse response) {
                received.add(response);
                events += response.getEventsCount();
                if (events == writes) {
                  all.complete(null);
                } else if (response.getEventsCount() > 0) {
                  stream[0].request(1);
                }
              }

              @Override
              public void onError(Throwable failure) {
                all.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {
                all.complete(null);
              }
            });
    stream[0].onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("stalled")))
            .build());
    for (int i = 0; i < writes; i++) {
      put("stalled", i + value);
    }
    stream[0].request(1);
    all.get(30, TimeUnit.SECONDS);
    long revision = 0;
    int next = 0;
    for (WatchResponse response : received) {
      for (var event : response.getEventsList()) {
        assertTrue(event.getKv().getModRevision() > revision);
        revision = event.getKv().getModRevision();
        assertEquals(next++ + value, event.getKv().getValue().toStringUtf8());
      }
    }
    stream[0].cancel("done", null);
    awaitStreams(0);
  }

  @SuppressWarnings("unchecked")
  private static ClientCallStreamObserver<WatchRequest>[] newArray() {
    return (ClientCallStreamObserver<WatchRequest>[]) new ClientCallStreamObserver<?>[1];
  }

  @Test
  void stoppingMemberEndsStreamsWithUnavailable(@TempDir Path data) throws Exception {
    SingleMemberCluster other = SingleMemberCluster.start(data);
    Client client = Client.open(other);
    client.create("stop", 0);
    assertTrue(client.next().getCreated());
    other.member.close();
    Status end = client.end.get(10, TimeUnit.SECONDS);
    assertEquals(EtcdError.STOPPED.message(), end.getDescription());
    assertEquals(Status.Code.UNAVAILABLE, end.getCode());
    other.close();
  }
}
