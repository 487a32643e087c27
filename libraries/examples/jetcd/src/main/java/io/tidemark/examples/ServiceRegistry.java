package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.revokeQuietly;
import static io.tidemark.examples.JetcdSupport.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.util.List;

/**
 * Service discovery based on leases. An instance registers its address under a lease and keeps the
 * lease alive. A crashed instance disappears when its lease expires; an instance that deregisters
 * disappears immediately. Thread-safe.
 */
public final class ServiceRegistry implements AutoCloseable {
  private final Client client;
  private final String prefix;
  private final ListWatchCache instances;

  /** Creates the registry for one service and loads its current instances. */
  public ServiceRegistry(Client client, String service) {
    this.client = client;
    this.prefix = "services/" + service + "/";
    this.instances = ListWatchCache.builder(client, bytes(prefix)).build();
    await(instances.synced());
  }

  /** Returns the addresses of the registered instances from the local cache, which may lag. */
  public List<String> addresses() {
    return instances.snapshot().entries().values().stream()
        .map(entry -> text(entry.getValue()))
        .toList();
  }

  /**
   * Registers an instance until the returned registration is closed.
   *
   * @param ttlSeconds how long the instance stays registered after its last keep-alive
   */
  public Registration register(String instance, String address, long ttlSeconds) {
    long leaseId = await(client.getLeaseClient().grant(ttlSeconds)).getID();
    await(
        client
            .getKVClient()
            .put(
                bytes(prefix + instance),
                bytes(address),
                PutOption.builder().withLeaseId(leaseId).build()));
    return new Registration(
        client, leaseId, client.getLeaseClient().keepAlive(leaseId, new NoOpObserver()));
  }

  @Override
  public void close() {
    instances.close();
  }

  /** A registered instance. */
  public record Registration(Client client, long leaseId, CloseableClient keepAlive)
      implements AutoCloseable {
    /** Deregisters the instance immediately. */
    @Override
    public void close() {
      keepAlive.close();
      revokeQuietly(client, leaseId);
    }
  }

  /** Ignores keep-alive responses; jetcd renews the lease automatically. */
  private static final class NoOpObserver implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
