package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.client.ClientLoops;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.Measurement;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link BenchWorkload.Kubernetes} once. The benchmark thread measures; the clients, the
 * watches and the compactor run on the event loops.
 */
final class KubernetesWorkloadRunner {
  private static final String EVENT_LATENCY = "event_latency_ms";

  private final BenchConfig config;
  private final BenchKeySpace keys;
  private final LatencyRecorder updates = new LatencyRecorder();

  /** The last mod revision seen for each key, as in an API server's cache; 0 if none was seen. */
  private final AtomicLongArray modRevisions;

  private final AtomicLong latestRevision = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();

  KubernetesWorkloadRunner(BenchConfig config) {
    this.config = config;
    this.keys = config.keys().halfCompressible(0);
    this.modRevisions = new AtomicLongArray(keys.size());
  }

  BenchReport run(BenchWorkload.Kubernetes workload) throws InterruptedException {
    try (BenchChannelPool pool = new BenchChannelPool(config.benchTarget())) {
      int streams = config.benchTarget().endpoints().size();
      LatencyRecorder events = new LatencyRecorder();
      FanOutWatches watches = new FanOutWatches(events, streams);
      watches.open(pool, FanOutWatches.prefixRequest(keys).setPrevKv(true), streams);
      List<BenchOperation> clients =
          IntStream.range(0, workload.clients())
              .<BenchOperation>mapToObj(i -> new GuardedUpdate(keys.random(i)))
              .toList();
      ClientLoops loops = new ClientLoops(pool, updates, clients, 0);
      long interval = workload.compactionInterval().toNanos();
      Future<?> compactions =
          pool.scheduler()
              .scheduleWithFixedDelay(
                  new Compactor(pool), interval, interval, TimeUnit.NANOSECONDS);
      Measurement measurement =
          new Measurement(config.benchPhases(), config.listener(), List.of(updates, events));
      loops.start();
      measurement.run();
      compactions.cancel(false);
      BenchReport report = BenchReport.of(workload.name(), measurement, updates);
      long graceNanos = config.benchPhases().grace().toNanos();
      long unfinished = loops.stop(graceNanos);
      // A server that drops a watch has less work, so missing events are errors, even if the watch
      // ended during the warm-up.
      long missing = watches.awaitDelivered(acknowledged.get() * streams, graceNanos);
      return report
          .withErrors(events.errors())
          .withErrors(missing == 0 ? Map.of() : Map.of("watch event not delivered", missing))
          .withNote(EVENT_LATENCY, events.latency().toJson())
          .withNote(BenchRunner.UNFINISHED, unfinished);
    }
  }

  /** Updates a random key, and retries with the current mod revision after a conflict. */
  private final class GuardedUpdate implements BenchOperation {
    private final SplittableRandom random;
    private int index;

    GuardedUpdate(SplittableRandom random) {
      this.random = random;
    }

    @Override
    public UnaryCall firstCall() {
      index = keys.randomIndex(random);
      return update(modRevisions.get(index));
    }

    private UnaryCall update(long modRevision) {
      ByteString key = keys.key(index);
      ByteString value = keys.timestampedValue(random, System.nanoTime());
      PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).build();
      return new UnaryCall(
          BenchMethodDescriptors.TXN,
          BenchOperations.putIfUnchanged(put, modRevision)
              .addFailure(
                  RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
              .build());
    }

    @Override
    public @Nullable UnaryCall nextCall(byte[] message) {
      TxnResponse response;
      try {
        // Parsing is cheap here: only the response to a conflict contains a value.
        response = TxnResponse.parseFrom(message);
      } catch (InvalidProtocolBufferException e) {
        throw new UncheckedIOException(e);
      }
      if (!response.getSucceeded()) {
        updates.incrementNote(BenchOperations.CONFLICTS);
        RangeResponse current = response.getResponses(0).getResponseRange();
        return update(current.getKvsCount() == 0 ? 0 : current.getKvs(0).getModRevision());
      }
      long revision = response.getHeader().getRevision();
      modRevisions.accumulateAndGet(index, revision, Math::max);
      latestRevision.accumulateAndGet(revision, Math::max);
      acknowledged.incrementAndGet();
      return null;
    }
  }

  /** Compacts to the revision that was the latest at its previous run, as an API server does. */
  private final class Compactor extends ClientCall.Listener<byte[]> implements Runnable {
    private final BenchChannelPool pool;
    private long compactRevision;
    private long previousRevision;

    Compactor(BenchChannelPool pool) {
      this.pool = pool;
    }

    @Override
    public void run() {
      if (previousRevision > compactRevision) {
        compactRevision = previousRevision;
        CompactionRequest request =
            CompactionRequest.newBuilder().setRevision(compactRevision).build();
        new BenchOperation.UnaryCall(BenchMethodDescriptors.COMPACT, request)
            .send(pool.channel(0, 0), this);
      }
      previousRevision = latestRevision.get();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        updates.recordError("compaction failed: " + ClientLoops.formatStatus(status));
      }
    }
  }
}
