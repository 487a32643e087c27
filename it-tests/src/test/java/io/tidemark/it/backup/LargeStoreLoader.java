package io.tidemark.it.backup;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.tools.client.MemberClient;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Fills a store with many keys and a partly compacted history. Up to 256 writes are in flight, so
 * their order varies between runs with the same seed.
 */
final class LargeStoreLoader {
  private static final int MAX_IN_FLIGHT = 256;
  private static final int LEASES = 100;

  private final KVGrpc.KVFutureStub kv;
  private final MemberClient client;
  private final int keys;
  private final Random random;
  private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private LargeStoreLoader(MemberClient client, int keys, long seed) {
    this.client = client;
    this.kv = KVGrpc.newFutureStub(client.channel());
    this.keys = keys;
    this.random = new Random(seed);
  }

  /**
   * Puts {@code keys} keys, makes {@code 2 * keys} random changes, compacts most of that history,
   * and then makes {@code keys / 2} more changes.
   *
   * @return the compact revision
   */
  static long fill(MemberClient client, int keys, long seed) throws InterruptedException {
    LargeStoreLoader store = new LargeStoreLoader(client, keys, seed);
    for (int lease = 1; lease <= LEASES; lease++) {
      var unused =
          LeaseGrpc.newBlockingStub(client.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3_600).build());
    }
    for (int i = 0; i < keys; i++) {
      store.track(store.kv.put(store.put(i)));
    }
    store.writeRandomChanges(2 * keys);
    store.awaitAll();
    long compactRevision = VisibleContents.revision(client) - keys / 4;
    client.compact(compactRevision).orThrow();
    store.writeRandomChanges(keys / 2);
    store.awaitAll();
    return compactRevision;
  }

  /** Makes random changes, half of which go to the hottest 1% of the keys. */
  private void writeRandomChanges(int times) throws InterruptedException {
    for (int i = 0; i < times; i++) {
      int key = random.nextInt(random.nextBoolean() ? keys : Math.max(1, keys / 100));
      switch (random.nextInt(10)) {
        case 0 -> track(kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key(key)).build()));
        case 1 -> track(kv.txn(txn(key)));
        default -> track(kv.put(put(key)));
      }
    }
  }

  private TxnRequest txn(int key) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 3; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put((key + i) % keys)));
    }
    return txn.build();
  }

  private PutRequest put(int key) {
    byte[] value = new byte[20 + random.nextInt(200)];
    random.nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(key(key))
        .setValue(ByteString.copyFrom(value))
        .setLease(random.nextInt(8) == 0 ? 1 + random.nextInt(LEASES) : 0)
        .build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("registry/of/things/%08d".formatted(number));
  }

  private void track(ListenableFuture<?> call) throws InterruptedException {
    Futures.addCallback(
        call,
        new FutureCallback<Object>() {
          @Override
          public void onSuccess(@Nullable Object response) {
            permits.release();
          }

          @Override
          public void onFailure(Throwable cause) {
            failure.compareAndSet(null, cause);
            permits.release();
          }
        },
        MoreExecutors.directExecutor());
    acquire(1);
  }

  private void awaitAll() throws InterruptedException {
    acquire(MAX_IN_FLIGHT);
    permits.release(MAX_IN_FLIGHT);
  }

  private void acquire(int count) throws InterruptedException {
    if (!permits.tryAcquire(count, MemberClient.DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw new AssertionError("a write timed out");
    }
    Throwable cause = failure.get();
    if (cause != null) {
      throw new AssertionError("a write failed", cause);
    }
  }
}
