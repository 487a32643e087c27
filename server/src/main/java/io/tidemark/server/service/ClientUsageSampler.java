package io.tidemark.server.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Finds the clients that have been most active since the previous sample. Samples are taken on
 * demand, so a member that nobody observes does no work. Thread-safe.
 */
public final class ClientUsageSampler {
  private static final int MAX_CLIENTS = 20;

  /** Limits the cost of frequent calls, and keeps concurrent observers from splitting a sample. */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The number of bytes that rank as high as one request. */
  private static final int BYTES_PER_REQUEST = 1024;

  private static final Comparator<ClientUsage> MOST_ACTIVE_FIRST =
      Comparator.comparingDouble(ClientUsage::getActivity)
          .thenComparingInt(usage -> usage.getSynced() + usage.getUnsynced() + usage.getVictims())
          .thenComparingLong(ClientUsage::getRequests)
          .reversed();

  private final ClientRegistry clients;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private Map<ClientAccount, Totals> previous = Map.of();

  @GuardedBy("this")
  private long previousNanos;

  @GuardedBy("this")
  private List<ClientUsage> mostActive = List.of();

  private record Totals(
      long requests, long receivedBytes, long sentBytes, long rejections, long queueNanos) {
    static final Totals ZERO = new Totals(0, 0, 0, 0, 0);

    static Totals of(ClientAccount account) {
      return new Totals(
          account.get(Usage.REQUESTS),
          account.get(Usage.RECEIVED_BYTES),
          account.get(Usage.SENT_BYTES),
          account.get(Usage.REJECTIONS),
          account.get(Usage.QUEUE_NANOS));
    }
  }

  public ClientUsageSampler(ClientRegistry clients, LongSupplier nanoClock) {
    this.clients = clients;
    this.nanoClock = nanoClock;
    this.previousNanos = nanoClock.getAsLong();
  }

  /** Returns at most {@value #MAX_CLIENTS} clients, as of at most half a second ago. */
  public synchronized List<ClientUsage> sample() {
    long now = nanoClock.getAsLong();
    if (now - previousNanos < MIN_INTERVAL_NANOS) {
      return mostActive;
    }
    double seconds = (now - previousNanos) / 1e9;
    Map<ClientAccount, Totals> current = new HashMap<>();
    List<ClientUsage> usages = new ArrayList<>();
    for (ClientAccount account : clients.accounts()) {
      Totals totals = Totals.of(account);
      // The account of a connection stays empty if users make all of its calls.
      if (!totals.equals(Totals.ZERO)) {
        current.put(account, totals);
        usages.add(usage(account, previous.getOrDefault(account, Totals.ZERO), totals, seconds));
      }
    }
    previous = current;
    previousNanos = now;
    mostActive = usages.stream().sorted(MOST_ACTIVE_FIRST).limit(MAX_CLIENTS).toList();
    return mostActive;
  }

  private static ClientUsage usage(
      ClientAccount account, Totals before, Totals after, double seconds) {
    long requests = after.requests - before.requests;
    long received = after.receivedBytes - before.receivedBytes;
    long sent = after.sentBytes - before.sentBytes;
    long rejections = after.rejections - before.rejections;
    return ClientUsage.newBuilder()
        .setName(account.name())
        .setActivity((received + sent + BYTES_PER_REQUEST * (requests + rejections)) / seconds)
        .setRequestsPerSecond(requests / seconds)
        .setReceivedBytesPerSecond(received / seconds)
        .setSentBytesPerSecond(sent / seconds)
        .setRejectionsPerSecond(rejections / seconds)
        .setQueueMillis((after.queueNanos - before.queueNanos) / 1e6 / Math.max(1, requests))
        .setRequests(after.requests)
        .setRejections(after.rejections)
        .setWatchStreams((int) account.get(Usage.WATCH_STREAMS))
        .setSynced((int) account.get(Usage.SYNCED_WATCHERS))
        .setUnsynced((int) account.get(Usage.UNSYNCED_WATCHERS))
        .setVictims((int) account.get(Usage.VICTIM_WATCHERS))
        .build();
  }
}
