package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.awaitWithRetry;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.isLeaseNotFound;
import static io.tidemark.examples.JetcdSupport.revokeQuietly;
import static io.tidemark.examples.JetcdSupport.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * A candidate in a leader election. At most one candidate leads at a time, until it resigns or its
 * lease expires. Thread-safe.
 */
public final class ElectionCandidate implements AutoCloseable {
  private static final Executor RETRY_EXECUTOR =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

  private final Client client;
  private final String electionName;
  private final long leaseId;
  private final CloseableClient keepAlive;
  private final String name;
  private final CompletableFuture<Void> elected;
  private volatile boolean closed;

  /** Grants a lease and starts campaigning. {@link #elected} completes when the campaign is won. */
  public ElectionCandidate(Client client, String electionName, String name, long ttlSeconds) {
    this.client = client;
    this.electionName = electionName;
    this.leaseId = await(client.getLeaseClient().grant(ttlSeconds)).getID();
    this.keepAlive = client.getLeaseClient().keepAlive(leaseId, Observers.observer(renewed -> {}));
    this.name = name;
    this.elected = campaign();
  }

  private CompletableFuture<Void> campaign() {
    return client
        .getElectionClient()
        .campaign(bytes(electionName), leaseId, bytes(name))
        .handle(
            (response, failure) -> {
              if (failure == null) {
                return CompletableFuture.<Void>completedFuture(null);
              }
              return closed || isLeaseNotFound(failure)
                  ? CompletableFuture.<Void>failedFuture(failure)
                  : CompletableFuture.supplyAsync(this::campaign, RETRY_EXECUTOR)
                      .thenCompose(retry -> retry);
            })
        .thenCompose(result -> result);
  }

  /** Returns a future that completes when this candidate becomes the leader. */
  public CompletableFuture<Void> elected() {
    return elected.copy();
  }

  /**
   * Returns the name of the election's current leader.
   *
   * @throws IllegalStateException if the election has no leader
   */
  public static String leader(Client client, String electionName) {
    return text(
        awaitWithRetry(() -> client.getElectionClient().leader(bytes(electionName)))
            .getKv()
            .getValue());
  }

  /** Resigns, or withdraws from the campaign, so that the next candidate is elected immediately. */
  @Override
  public void close() {
    closed = true;
    keepAlive.close();
    revokeQuietly(client, leaseId);
  }

  @Override
  public String toString() {
    return "candidate for " + electionName;
  }
}
