package io.tidemark.spring;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.GetResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.core.NestedExceptionUtils;

/**
 * The result of a health check.
 *
 * @param status {@code UP} or {@code DOWN}
 * @param details the revision of the store, or the error
 */
record EtcdHealth(String status, Map<String, Object> details) {
  private static final ByteSequence KEY = ByteSequence.from("health", StandardCharsets.UTF_8);

  /**
   * Blocks on a linearizable read, which succeeds only with a quorum. As for {@code etcdctl
   * endpoint health}, a denied read counts as healthy.
   */
  static EtcdHealth check(Client client, Duration timeout) {
    CompletableFuture<GetResponse> read = client.getKVClient().get(KEY);
    try {
      long revision = read.get(timeout.toMillis(), TimeUnit.MILLISECONDS).getHeader().getRevision();
      return new EtcdHealth("UP", Map.of("revision", revision));
    } catch (ExecutionException e) {
      String error = NestedExceptionUtils.getMostSpecificCause(e).toString();
      return error.contains("etcdserver: permission denied")
          ? new EtcdHealth("UP", Map.of())
          : down(error);
    } catch (TimeoutException e) {
      return down("no response within " + timeout.toMillis() + " ms");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return down("interrupted");
    } finally {
      read.cancel(false);
    }
  }

  private static EtcdHealth down(String error) {
    return new EtcdHealth("DOWN", Map.of("error", error));
  }
}
