package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;

import io.etcd.jetcd.Client;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A controller that reconciles actual state with desired state: every {@code wanted/X} gets an
 * {@code actual/X} with the same value, and all other keys under {@code actual/} are deleted.
 *
 * <p>The controller is level-triggered and idempotent. It compares the two states instead of
 * processing events, so it tolerates pauses, restarts and concurrent instances. It also resyncs
 * periodically, which retries a failed pass.
 */
public final class Reconciler implements AutoCloseable {
  private static final long RESYNC_PERIOD_SECONDS = 1;

  private final Client client;
  private final Semaphore changed = new Semaphore(1);
  private final ListWatchCache desired;
  private final ListWatchCache actual;
  private final Thread loop;

  public Reconciler(Client client) {
    this.client = client;
    this.desired = new ListWatchCache(client, "wanted/", this::requestReconcile);
    this.actual = new ListWatchCache(client, "actual/", this::requestReconcile);
    this.loop = new Thread(this::run, "reconciler");
    loop.setDaemon(true);
    loop.start();
  }

  /** Schedules a reconciliation pass. Multiple requests are coalesced into one pass. */
  private void requestReconcile() {
    if (changed.availablePermits() == 0) {
      changed.release();
    }
  }

  private void run() {
    while (!Thread.currentThread().isInterrupted()) {
      try {
        if (changed.tryAcquire(RESYNC_PERIOD_SECONDS, TimeUnit.SECONDS)) {
          changed.drainPermits();
        }
        reconcile();
      } catch (InterruptedException closed) {
        return;
      } catch (IllegalStateException failure) {
        // The next pass retries the remaining work.
      }
    }
  }

  private void reconcile() {
    Map<String, String> desiredState = desired.contents();
    Map<String, String> actualState = actual.contents();
    desiredState.forEach(
        (key, value) -> {
          String target = "actual/" + key.substring("wanted/".length());
          if (!value.equals(actualState.get(target))) {
            await(client.getKVClient().put(bytes(target), bytes(value)));
          }
        });
    for (String key : actualState.keySet()) {
      if (!desiredState.containsKey("wanted/" + key.substring("actual/".length()))) {
        await(client.getKVClient().delete(bytes(key)));
      }
    }
  }

  @Override
  public void close() {
    loop.interrupt();
    desired.close();
    actual.close();
  }
}
