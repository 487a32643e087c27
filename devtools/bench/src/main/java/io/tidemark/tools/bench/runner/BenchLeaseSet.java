package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.RequestPipeline;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/**
 * A set of leases with consecutive IDs from a random base, each with one attached key. Methods
 * block. Confined to the benchmark thread.
 */
final class BenchLeaseSet {
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(30);

  private final BenchChannelPool benchChannelPool;
  private final BenchKeySpace keys;
  private final long firstId = ThreadLocalRandom.current().nextLong(1L << 20, 1L << 40) << 20;

  /** Creates a set with one lease per key of {@code keys}, without granting the leases. */
  BenchLeaseSet(BenchChannelPool benchChannelPool, BenchKeySpace keys) {
    this.benchChannelPool = benchChannelPool;
    this.keys = keys;
  }

  int size() {
    return keys.size();
  }

  long id(int index) {
    return firstId + index;
  }

  /**
   * Grants all leases.
   *
   * @param ttlSeconds evaluated just before each grant
   */
  void grantAll(LongSupplier ttlSeconds) throws InterruptedException {
    RequestPipeline pipeline = new RequestPipeline(benchChannelPool);
    for (int i = 0; i < size(); i++) {
      pipeline.send(
          BenchMethodDescriptors.LEASE_GRANT,
          LeaseGrantRequest.newBuilder().setID(id(i)).setTTL(ttlSeconds.getAsLong()).build());
    }
    pipeline.awaitAll();
  }

  /** Attaches one key to each lease. */
  void attachKeys() throws InterruptedException {
    RequestPipeline pipeline = new RequestPipeline(benchChannelPool);
    SplittableRandom random = keys.random(-1);
    for (int i = 0; i < size(); i++) {
      ByteString value = keys.randomValue(random);
      pipeline.send(
          BenchMethodDescriptors.PUT,
          PutRequest.newBuilder().setKey(keys.key(i)).setValue(value).setLease(id(i)).build());
    }
    pipeline.awaitAll();
  }

  void revokeAll() throws InterruptedException {
    RequestPipeline pipeline = new RequestPipeline(benchChannelPool);
    for (int i = 0; i < size(); i++) {
      pipeline.send(
          BenchMethodDescriptors.LEASE_REVOKE,
          LeaseRevokeRequest.newBuilder().setID(id(i)).build());
    }
    pipeline.awaitAll();
  }

  /** Returns how many of the leases the first endpoint still lists. */
  long countAlive() {
    return LeaseGrpc.newBlockingStub(benchChannelPool.channel(0, 0))
        .withDeadlineAfter(LIST_TIMEOUT)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .filter(lease -> lease.getID() >= firstId && lease.getID() < firstId + size())
        .count();
  }
}
