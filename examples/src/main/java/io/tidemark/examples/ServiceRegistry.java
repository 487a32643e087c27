package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.revokeQuietly;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import java.util.List;

/**
 * Service discovery: who offers a service says so under a lease and keeps the lease alive; who dies
 * is gone when it runs out, and who leaves is gone at once. Thread-safe.
 */
public final class ServiceRegistry implements AutoCloseable {
  private final Client client;
  private final String prefix;
  private final ListWatchCache instances;

  /** The directory of one service. */
  public ServiceRegistry(Client client, String service) {
    this.client = client;
    this.prefix = "services/" + service + "/";
    this.instances = new ListWatchCache(client, prefix, () -> {});
  }

  /** Addresses of all that offer the service now, as far as this client has heard. */
  public List<String> addresses() {
    return List.copyOf(instances.contents().values());
  }

  /**
   * Offers the service until closed.
   *
   * @param ttlSeconds how long others believe in an instance that isn't heard of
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

  /** An instance that others can see. */
  public record Registration(Client client, long leaseId, CloseableClient keepAlive)
      implements AutoCloseable {
    /** Withdraws it at once. */
    @Override
    public void close() {
      keepAlive.close();
      revokeQuietly(client, leaseId);
    }
  }

  /** The client renews by itself; there is nothing to do about an answer. */
  private static final class NoOpObserver implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
