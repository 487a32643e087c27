package io.tidemark.server.service.maintenance;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.HashRequest;
import io.tidemark.api.etcdserverpb.HashResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.history.KvHashCursor;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Handles {@code Maintenance.Hash} and {@code HashKV}. Each call scans the whole store, which may
 * take minutes, so calls run one at a time on a dedicated thread. The scan stops if its call is
 * cancelled.
 *
 * <p>{@code Hash} covers the keys and their history. {@code HashKV} covers the keys visible at the
 * requested revision, because clients expect the same value before and after that revision is
 * compacted.
 *
 * <p>At most one read view is pinned. Thread-safe.
 */
public final class HashRpcHandler implements AutoCloseable {
  private static final int ROWS_PER_BATCH = 256;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  private final ServiceContext context;
  private final FairExecutor executor;
  private final BucketHistogram hashSeconds = BucketHistogram.exponential(0.01, 2, 15);
  private final BucketHistogram hashKvSeconds = BucketHistogram.exponential(0.01, 2, 15);

  public HashRpcHandler(ServiceContext context, String member, MetricRegistry registry) {
    registry.register("etcd_mvcc_hash_duration_seconds", hashSeconds);
    registry.register("etcd_mvcc_hash_rev_duration_seconds", hashKvSeconds);
    this.context = context;
    this.executor = new FairExecutor("tidemark-" + member + "-hash-", 1);
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(MaintenanceGrpc.getHashMethod(), context.asRoot(this::hash))
        .add(MaintenanceGrpc.getHashKVMethod(), context.asRoot(this::hashKv));
  }

  private void hash(HashRequest request, Responder responder) {
    submit(
        responder,
        hashSeconds,
        () -> computeHash(responder, view -> view.hashCursor(0), HashRpcHandler::hashResponse));
  }

  private void hashKv(HashKVRequest request, Responder responder) {
    Function<ReadView, KvHashCursor> cursor =
        view -> view.visibleKeysHashCursor(request.getRevision());
    submit(
        responder,
        hashKvSeconds,
        () -> computeHash(responder, cursor, HashRpcHandler::hashKvResponse));
  }

  private void submit(Responder responder, BucketHistogram seconds, Runnable hash) {
    context.readHandler().afterReadBarrier(false, executor, responder, () -> seconds.time(hash));
  }

  /** Hashes a snapshot of the store and responds. Runs on the hash thread. */
  private void computeHash(
      Responder responder,
      Function<ReadView, KvHashCursor> openCursor,
      BiFunction<ResponseHeader, KvHash, MessageLite> toResponse) {
    ReadView view =
        context.readHandler().openView(RequiredPermission.ADMIN, responder, responder::fail);
    if (view == null) {
      return;
    }
    try (view;
        KvHashCursor cursor = openCursor.apply(view)) {
      while (!cursor.advance(ROWS_PER_BATCH)) {
        if (Thread.currentThread().isInterrupted() || responder.isDone()) {
          // This is a no-op if the call has already ended.
          responder.fail(EtcdError.STOPPED);
          return;
        }
      }
      ResponseHeader header = context.header(view.revision());
      responder.sendAndClose(toResponse.apply(header, cursor.result()));
    }
  }

  private static MessageLite hashResponse(ResponseHeader header, KvHash hash) {
    return HashResponse.newBuilder().setHeader(header).setHash(hash.hash()).build();
  }

  private static MessageLite hashKvResponse(ResponseHeader header, KvHash hash) {
    return HashKVResponse.newBuilder()
        .setHeader(header)
        .setHash(hash.hash())
        .setCompactRevision(hash.compactRevision())
        .setHashRevision(hash.revision())
        .build();
  }

  /** Stops hashing and waits up to two seconds for the thread to stop reading the store. */
  @Override
  public void close() {
    executor.shutdownNow();
    executor.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
