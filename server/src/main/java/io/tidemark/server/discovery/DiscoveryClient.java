package io.tidemark.server.discovery;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.member.client.EtcdChannel;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * A gRPC client for one endpoint of the discovery service. Not thread-safe. Methods block, do not
 * retry, and throw {@link StatusRuntimeException} on failure. They preserve the thread's interrupt
 * status.
 */
final class DiscoveryClient implements AutoCloseable {
  private final DiscoveryConfig config;
  private final EtcdChannel connection;

  /** Added to the deadline of the first request, which also establishes the connection. */
  private Duration dialAllowance;

  /**
   * Resolves the endpoint's host. The connection is established by the first request.
   *
   * @param round the number of earlier attempts; each attempt uses the next address of the host
   */
  DiscoveryClient(DiscoveryConfig config, URI endpoint, int round, SslContext tls) {
    this.config = config;
    this.connection =
        new EtcdChannel(
            endpoint,
            round,
            tls,
            new EtcdChannel.Timeouts(
                config.dialTimeout(), config.keepaliveTime(), config.keepaliveTimeout()));
    this.dialAllowance = config.dialTimeout();
  }

  /** Builds the client TLS context from the configured files. */
  static SslContext tls(DiscoveryConfig config) throws IOException {
    try {
      return EtcdChannel.tls(
          !config.skipTlsVerify(), config.caFile(), config.certFile(), config.keyFile());
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "discovery: cannot load the TLS files: "
              + e.getMessage()
              + "; check --discovery-cacert, --discovery-cert and --discovery-key",
          e);
    }
  }

  /**
   * Obtains an auth token for later requests, if a user is configured and the service has
   * authentication enabled.
   */
  void authenticate() {
    if (!config.user().isEmpty()) {
      connection.authenticate(config.user(), config.password(), deadline());
    }
  }

  RangeResponse get(String key) {
    return kv().range(RangeRequest.newBuilder().setKey(bytes(key)).build());
  }

  RangeResponse getPrefix(String prefix) {
    return kv().range(
            RangeRequest.newBuilder()
                .setKey(bytes(prefix))
                .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
                .build());
  }

  /** Puts a key, unless a key with the prefix was written after {@code revision}. */
  void putIfUnchanged(String key, String value, String prefix, long revision) {
    Compare.Builder unchanged =
        Compare.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.LESS)
            .setModRevision(revision + 1);
    PutRequest.Builder put = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(unchanged)
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .build();
    var unused = kv().txn(txn);
  }

  /** Waits until a key with the prefix may have changed after {@code revision}. */
  void awaitChange(String prefix, long revision) {
    ChangeObserver observer = new ChangeObserver();
    StreamObserver<WatchRequest> requests = WatchGrpc.newStub(connection.channel()).watch(observer);
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
            .setStartRevision(revision + 1);
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    try {
      observer.changed.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    } finally {
      requests.onError(Status.CANCELLED.asRuntimeException());
    }
  }

  @Override
  public void close() {
    connection.close();
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(connection.channel()).withDeadline(deadline());
  }

  private Deadline deadline() {
    Duration timeout = config.requestTimeout().plus(dialAllowance);
    dialAllowance = Duration.ZERO;
    return Deadline.after(timeout.toMillis(), MILLISECONDS);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Completes a future on the first event or compaction of a watch. Called on gRPC threads. */
  private static final class ChangeObserver implements StreamObserver<WatchResponse> {
    final CompletableFuture<Void> changed = new CompletableFuture<>();

    @Override
    public void onNext(WatchResponse response) {
      if (response.getEventsCount() > 0 || response.getCompactRevision() > 0) {
        changed.complete(null);
      } else if (response.getCanceled()) {
        onError(Status.ABORTED.withDescription(response.getCancelReason()).asRuntimeException());
      }
    }

    @Override
    public void onError(Throwable failure) {
      changed.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      onError(Status.UNAVAILABLE.withDescription("watch stream closed").asRuntimeException());
    }
  }
}
