package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.isLeaseNotFound;
import static io.tidemark.examples.JetcdSupport.revokeQuietly;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A distributed lock with fencing. A lock alone is not safe: a holder that pauses until its lease
 * expires continues as if it still held the lock. Guarded keys are therefore written with {@link
 * Handle#put}, a transaction that succeeds only while the lock is still held.
 *
 * <p>A {@link Handle} is confined to one thread.
 */
public final class FencedLock {
  private final Client client;
  private final String name;

  public FencedLock(Client client, String name) {
    this.client = client;
    this.name = name;
  }

  /**
   * Acquires the lock, blocking without a timeout.
   *
   * @param ttlSeconds the lease TTL, after which a crashed holder loses the lock
   */
  public Handle lock(long ttlSeconds) throws Exception {
    long leaseId = await(client.getLeaseClient().grant(ttlSeconds)).getID();
    CloseableClient keepAlive =
        client.getLeaseClient().keepAlive(leaseId, Observers.observer(renewed -> {}));
    try {
      return new Handle(client, acquire(leaseId), leaseId, keepAlive);
    } catch (Exception failure) {
      keepAlive.close();
      client.getLeaseClient().revoke(leaseId);
      throw failure;
    }
  }

  private ByteSequence acquire(long leaseId) throws Exception {
    while (true) {
      try {
        return client.getLockClient().lock(bytes(name), leaseId).get().getKey();
      } catch (ExecutionException failure) {
        if (isLeaseNotFound(failure)) {
          throw failure;
        }
        LockSupport.parkNanos(100_000_000);
      }
    }
  }

  /** An acquired lock. */
  public static final class Handle implements AutoCloseable {
    private final Client client;
    private final ByteSequence key;
    private final long leaseId;
    private final CloseableClient keepAlive;

    Handle(Client client, ByteSequence key, long leaseId, CloseableClient keepAlive) {
      this.client = client;
      this.key = key;
      this.leaseId = leaseId;
      this.keepAlive = keepAlive;
    }

    /**
     * Writes a key if the lock is still held.
     *
     * @return false if the lock was lost and nothing was written
     */
    public boolean put(String guardedKey, String value) {
      Cmp stillHeld = new Cmp(key, Cmp.Op.GREATER, CmpTarget.createRevision(0));
      Op write = Op.put(bytes(guardedKey), bytes(value), PutOption.DEFAULT);
      return await(client.getKVClient().txn().If(stillHeld).Then(write).commit()).isSucceeded();
    }

    /**
     * Stops renewing the lease without releasing the lock, to simulate a paused holder in tests.
     */
    void stopKeepAlive() {
      keepAlive.close();
    }

    /** Releases the lock. */
    @Override
    public void close() {
      keepAlive.close();
      revokeQuietly(client, leaseId);
    }
  }
}
