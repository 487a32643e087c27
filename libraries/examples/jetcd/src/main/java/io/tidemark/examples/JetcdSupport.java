package io.tidemark.examples;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Helpers for jetcd: UTF-8 conversion, and blocking calls with a 10-second timeout. */
final class JetcdSupport {
  private static final long TIMEOUT_SECONDS = 10;

  private JetcdSupport() {}

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  static String text(ByteSequence bytes) {
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /** Revokes a lease and ignores any failure. */
  static void revokeQuietly(Client client, long leaseId) {
    try {
      await(client.getLeaseClient().revoke(leaseId));
    } catch (IllegalStateException ignored) {
      // The lease has already expired, or will expire because it is no longer renewed.
    }
  }

  /**
   * Returns whether a Lock or Campaign call failed permanently because its lease is gone. Any other
   * failure is specific to the member that served the call, and a retry with the same lease keeps
   * the client's position in the queue.
   */
  static boolean isLeaseNotFound(Throwable failure) {
    return failure.toString().contains("requested lease not found");
  }

  /**
   * Runs an idempotent call and retries it for up to 10 seconds. A member that has just lost its
   * leader fails the call, and the next attempt goes to another member.
   */
  static <T> T awaitWithRetry(Supplier<CompletableFuture<T>> call) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (true) {
      try {
        return await(call.get());
      } catch (IllegalStateException failure) {
        if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        LockSupport.parkNanos(50_000_000);
      }
    }
  }

  /**
   * Waits up to 10 seconds for the response.
   *
   * @throws IllegalStateException if the call fails or times out, or the thread is interrupted
   */
  static <T> T await(CompletableFuture<T> call) {
    try {
      return call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException("request failed", e.getCause());
    } catch (TimeoutException e) {
      throw new IllegalStateException("no response within " + TIMEOUT_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
