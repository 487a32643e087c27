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
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.hash.KvHash;
import io.tidemark.mvcc.hash.KvHashCursor;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * {@code Maintenance.Hash} and {@code HashKV}. Each reads the whole store, which may take minutes,
 * so they have a thread of their own, one after the other. A hash that nobody waits for any more
 * isn't finished.
 *
 * <p>{@code Hash} covers the keys and their history. {@code HashKV} covers the keys visible at the
 * requested revision, because clients expect the same value before and after that revision is
 * compacted.
 *
 * <p>Bounds: a few calls wait, further ones are refused with "too many requests". One view is
 * pinned. Any thread.
 */
public final class HashRpcHandler implements AutoCloseable {
  private static final int WAITING_MAX = 16;
  private static final int ROWS_AT_ONCE = 256;
  private static final long STOP_SECONDS = 2;

  private final Authorizer guard;
  private final ReadHandler reads;
  private final ResponseHeaders headers;
  private final ThreadPoolExecutor thread;
  private final BucketHistogram hashSeconds = BucketHistogram.exponential(0.01, 2, 15);
  private final BucketHistogram hashKvSeconds = BucketHistogram.exponential(0.01, 2, 15);

  public HashRpcHandler(
      String member,
      Authorizer guard,
      ReadHandler reads,
      ResponseHeaders headers,
      MetricRegistry registry) {
    registry.register("etcd_mvcc_hash_duration_seconds", hashSeconds);
    registry.register("etcd_mvcc_hash_rev_duration_seconds", hashKvSeconds);
    this.guard = guard;
    this.reads = reads;
    this.headers = headers;
    this.thread =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_MAX),
            task -> {
              Thread hashing = new Thread(task, "tidemark-" + member + "-hash");
              hashing.setDaemon(true);
              return hashing;
            });
    thread.allowCoreThreadTimeOut(true);
  }

  public void register(MethodRegistry methods) {
    methods
        .add(
            MaintenanceGrpc.getHashMethod(),
            HashRequest.parser(),
            (request, reply) ->
                answer(reply, view -> view.hashCursor(0), hashSeconds, HashRpcHandler::hash))
        .add(
            MaintenanceGrpc.getHashKVMethod(),
            HashKVRequest.parser(),
            (request, reply) ->
                answer(
                    reply,
                    view -> view.visibleKeysHashCursor(request.getRevision()),
                    hashKvSeconds,
                    HashRpcHandler::hashKv));
  }

  private void answer(
      Responder reply,
      Function<ReadView, KvHashCursor> scope,
      BucketHistogram seconds,
      BiFunction<ResponseHeader, KvHash, MessageLite> response) {
    EtcdError gated = guard.gate().refusal(reply.headers());
    if (gated != null) {
      reply.fail(gated);
      return;
    }
    guard.pass(
        reply,
        RequiredPermission.ADMIN,
        admission ->
            reads.afterBarrier(
                false, thread, reply, () -> seconds.time(() -> read(reply, scope, response))));
  }

  /** Thread: the one that hashes. */
  private void read(
      Responder reply,
      Function<ReadView, KvHashCursor> scope,
      BiFunction<ResponseHeader, KvHash, MessageLite> response) {
    ReadView view = reads.view(RequiredPermission.ADMIN, reply);
    if (view == null) {
      return;
    }
    try (view;
        KvHashCursor cursor = scope.apply(view)) {
      while (!cursor.advance(ROWS_AT_ONCE)) {
        if (thread.isShutdown() || reply.isOver()) {
          // Says nothing to a call that is over.
          reply.fail(EtcdError.STOPPED);
          return;
        }
      }
      ResponseHeader header = headers.message(view.revision());
      reply.send(CompositeMessage.of(response.apply(header, cursor.result()).toByteString()));
    }
  }

  private static MessageLite hash(ResponseHeader header, KvHash digest) {
    return HashResponse.newBuilder().setHeader(header).setHash(digest.hash()).build();
  }

  private static MessageLite hashKv(ResponseHeader header, KvHash digest) {
    return HashKVResponse.newBuilder()
        .setHeader(header)
        .setHash(digest.hash())
        .setCompactRevision(digest.compactRevision())
        .setHashRevision(digest.revision())
        .build();
  }

  /** Waits until the store isn't read any more, two seconds at most. */
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
