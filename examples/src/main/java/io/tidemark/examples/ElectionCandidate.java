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
 * Leader election: of all candidates for an office one holds it at a time, until it resigns or is
 * not heard of for its time to live. Thread-safe.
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

  /** Stands for an office; {@link #elected} completes when it is won. */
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

  /** Completes once this candidate holds the office. */
  public CompletableFuture<Void> elected() {
    return elected.copy();
  }

  /** The name of whoever holds the office. Fails when nobody does. */
  public static String leader(Client client, String electionName) {
    return text(
        awaitWithRetry(() -> client.getElectionClient().leader(bytes(electionName)))
            .getKv()
            .getValue());
  }

  /** Gives the office, or the place in the queue, to the next one at once. */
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
