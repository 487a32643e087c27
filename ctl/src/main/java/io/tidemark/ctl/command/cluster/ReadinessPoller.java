package io.tidemark.ctl.command.cluster;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Polls the readiness endpoints of members, which cannot send an event while they are down. */
final class ReadinessPoller {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private ReadinessPoller() {}

  static boolean isReady(URI url) {
    try {
      HttpURLConnection http = (HttpURLConnection) url.toURL().openConnection();
      try {
        http.setConnectTimeout((int) TIMEOUT.toMillis());
        http.setReadTimeout((int) TIMEOUT.toMillis());
        return http.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        http.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }

  static void awaitNextPoll() throws InterruptedException {
    LockSupport.parkNanos(INTERVAL.toNanos());
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }
}
