package io.tidemark.tools.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.MemberPromoteRequest;
import io.tidemark.api.etcdserverpb.MemberPromoteResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.api.etcdserverpb.MemberUpdateResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import java.net.URI;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * A blocking gRPC client for one member. Calls are never retried; each blocks until it completes or
 * its deadline expires.
 *
 * <p>Thread-safe.
 */
public final class MemberClient implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 256 << 20;

  /**
   * Longer than the server's 7 s request timeout, so that tests see the server's error instead of a
   * client-side deadline.
   */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);

  private final ManagedChannel channel;
  private final Channel interceptedChannel;
  private final Duration timeout;

  private MemberClient(ManagedChannel channel, Channel interceptedChannel, Duration timeout) {
    this.channel = channel;
    this.interceptedChannel = interceptedChannel;
    this.timeout = timeout;
  }

  /** Creates a client for the member at a loopback port. The channel connects lazily. */
  public static MemberClient connect(int port) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .disableRetry()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .build();
    return new MemberClient(channel, channel, DEFAULT_TIMEOUT);
  }

  /**
   * Returns a client with a different call timeout. Both share a channel; closing one closes both.
   */
  public MemberClient withTimeout(Duration newTimeout) {
    return new MemberClient(channel, interceptedChannel, newTimeout);
  }

  /**
   * Returns a client that sends an auth token with every call. Both share a channel; closing one
   * closes both.
   */
  public MemberClient withToken(String token) {
    return withHeader("token", token);
  }

  /**
   * Returns a client on the same channel whose calls fail if the member has no leader, like etcd's
   * {@code WithRequireLeader}.
   */
  public MemberClient requireLeader() {
    return withHeader("hasleader", "true");
  }

  /** Returns a client that sends this gRPC metadata with every call. */
  public MemberClient withHeader(String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return new MemberClient(
        channel,
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
        timeout);
  }

  /** Returns a stub for the Auth service, whose deadline starts now. */
  public AuthGrpc.AuthBlockingStub auth() {
    return AuthGrpc.newBlockingStub(interceptedChannel).withDeadlineAfter(timeout);
  }

  /** Returns a stub for the Lease service, whose deadline starts now. */
  public LeaseGrpc.LeaseBlockingStub lease() {
    return LeaseGrpc.newBlockingStub(interceptedChannel).withDeadlineAfter(timeout);
  }

  /** Authenticates and returns a client on the same channel that sends the resulting token. */
  public MemberClient login(String user, String password) {
    return withToken(
        auth()
            .authenticate(
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
            .getToken());
  }

  /** Makes a disconnected channel reconnect immediately instead of waiting for its backoff. */
  public void resetConnectBackoff() {
    channel.resetConnectBackoff();
  }

  public CallResult<PutResponse> put(PutRequest request) {
    return callOnce(() -> kv().put(request));
  }

  public CallResult<PutResponse> put(String key, String value) {
    return put(
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build());
  }

  public CallResult<RangeResponse> range(RangeRequest request) {
    return callOnce(() -> kv().range(request));
  }

  /** Performs a linearizable read of one key. */
  public CallResult<RangeResponse> get(String key) {
    return range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  /** Performs a serializable read of one key from the member's local store. */
  public CallResult<RangeResponse> getSerializable(String key) {
    return range(
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setSerializable(true)
            .build());
  }

  public CallResult<DeleteRangeResponse> delete(DeleteRangeRequest request) {
    return callOnce(() -> kv().deleteRange(request));
  }

  public CallResult<DeleteRangeResponse> delete(String key) {
    return delete(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  public CallResult<TxnResponse> txn(TxnRequest request) {
    return callOnce(() -> kv().txn(request));
  }

  public CallResult<CompactionResponse> compact(long revision) {
    return callOnce(
        () -> kv().compact(CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  public CallResult<StatusResponse> status() {
    return callOnce(() -> maintenance().status(StatusRequest.getDefaultInstance()));
  }

  public CallResult<AlarmResponse> alarm(AlarmRequest request) {
    return callOnce(() -> maintenance().alarm(request));
  }

  public CallResult<HashKVResponse> hashKv(long revision) {
    return callOnce(
        () -> maintenance().hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
  }

  public CallResult<MemberAddResponse> memberAdd(URI peerUrl, boolean learner) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrl.toString()).setIsLearner(learner).build();
    return callOnce(() -> cluster().memberAdd(request));
  }

  public CallResult<MemberRemoveResponse> memberRemove(long id) {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
    return callOnce(() -> cluster().memberRemove(request));
  }

  public CallResult<MemberUpdateResponse> memberUpdate(long id, URI peerUrl) {
    MemberUpdateRequest request =
        MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl.toString()).build();
    return callOnce(() -> cluster().memberUpdate(request));
  }

  public CallResult<MemberPromoteResponse> memberPromote(long id) {
    MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(id).build();
    return callOnce(() -> cluster().memberPromote(request));
  }

  public CallResult<MemberListResponse> memberList() {
    return callOnce(
        () -> cluster().memberList(MemberListRequest.newBuilder().setLinearizable(true).build()));
  }

  /** Opens a watch stream. */
  public WatchProbe watch() {
    WatchProbe probe = new WatchProbe();
    // The probe receives the request stream through beforeStart.
    var unused = WatchGrpc.newStub(interceptedChannel).watch(probe);
    return probe;
  }

  /** Returns the underlying channel, for RPCs that this class does not wrap. */
  public ManagedChannel channel() {
    return channel;
  }

  /** Like {@link #channel}, but its calls have this client's token or other header. */
  public Channel interceptedChannel() {
    return interceptedChannel;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(interceptedChannel).withDeadlineAfter(timeout);
  }

  private ClusterGrpc.ClusterBlockingStub cluster() {
    return ClusterGrpc.newBlockingStub(interceptedChannel).withDeadlineAfter(timeout);
  }

  private MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return MaintenanceGrpc.newBlockingStub(interceptedChannel).withDeadlineAfter(timeout);
  }

  private static <T> CallResult<T> callOnce(Supplier<T> call) {
    try {
      return new CallResult.Success<>(call.get());
    } catch (StatusRuntimeException e) {
      return new CallResult.Failure<>(e.getStatus());
    }
  }
}
