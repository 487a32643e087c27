package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SteadyLoadTest {
  private static final BenchKeySpace KEYS = new BenchKeySpace("p/", 10, 16, 1);
  private static final BenchPhases PHASES = BenchPhases.of(Duration.ZERO, Duration.ofMillis(400));

  private final FakeStore store = new FakeStore();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server = LoopbackServer.start(store.new FakeKvService(), store.new FakeWatchService());
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private BenchReport run(BenchWorkload workload) throws InterruptedException {
    BenchTarget benchTarget = LoopbackServer.target(server);
    MeasurementListener awaitRecordedPut =
        new MeasurementListener() {
          @Override
          public void onStart() {
            // Among this many puts, some client has sent two, and so has recorded the first.
            store.awaitPuts(BenchRunner.STEADY_CLIENTS + 1);
          }

          @Override
          public void onEnd() {}
        };
    return new BenchRunner(benchTarget, KEYS, PHASES, awaitRecordedPut).run(workload);
  }

  @Test
  void steadyLoadHoldsOnePrefixWatchWithPreviousValues() throws InterruptedException {
    BenchReport report = run(new BenchWorkload.Steady(100));
    assertEquals(Map.of(), report.errors());
    assertTrue(report.operations() > 0, report::toText);
    assertEquals(0L, report.notes().get(BenchRunner.UNFINISHED));
    assertEquals(
        List.of(FanOutWatches.prefixRequest(KEYS).setPrevKv(true).build()), store.created());
  }

  /**
   * A store in which each put is one revision. A watch with a start revision receives only the
   * history from that revision; a watch without one receives only new events.
   */
  private static final class FakeStore {
    @GuardedBy("this")
    private final List<KeyValue> puts = new ArrayList<>();

    @GuardedBy("this")
    private final List<WatchCreateRequest> created = new ArrayList<>();

    @GuardedBy("this")
    private final Map<StreamObserver<WatchResponse>, WatchCreateRequest> syncedWatches =
        new HashMap<>();

    private final Semaphore receivedPuts = new Semaphore(0);

    void awaitPuts(int count) {
      receivedPuts.drainPermits();
      assertTrue(assertDoesNotThrow(() -> receivedPuts.tryAcquire(count, 1, TimeUnit.MINUTES)));
    }

    /** Responds with the latest value of the key. */
    private synchronized void read(RangeRequest request, StreamObserver<RangeResponse> observer) {
      RangeResponse.Builder response =
          RangeResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(revision()));
      puts.stream()
          .filter(put -> put.getKey().equals(request.getKey()))
          .reduce((older, newer) -> newer)
          .ifPresent(response::addKvs);
      observer.onNext(response.build());
      observer.onCompleted();
    }

    synchronized List<WatchCreateRequest> created() {
      return List.copyOf(created);
    }

    private synchronized void add(PutRequest put) {
      KeyValue kv =
          KeyValue.newBuilder()
              .setKey(put.getKey())
              .setValue(put.getValue())
              .setModRevision(revision() + 1)
              .build();
      puts.add(kv);
      receivedPuts.release();
      syncedWatches.forEach(
          (observer, watch) -> {
            if (isWithin(kv.getKey(), watch)) {
              observer.onNext(events(List.of(kv)));
            }
          });
    }

    private synchronized void open(WatchCreateRequest watch, StreamObserver<WatchResponse> stream) {
      List<KeyValue> past = registerAndReplay(watch);
      stream.onNext(WatchResponse.newBuilder().setCreated(true).build());
      if (!past.isEmpty()) {
        stream.onNext(events(past));
      }
      if (watch.getStartRevision() == 0) {
        syncedWatches.put(stream, watch);
      }
    }

    private synchronized void removeWatch(StreamObserver<WatchResponse> stream) {
      syncedWatches.remove(stream);
    }

    private static WatchResponse events(List<KeyValue> kvs) {
      WatchResponse.Builder events = WatchResponse.newBuilder();
      kvs.forEach(put -> events.addEvents(Event.newBuilder().setKv(put)));
      return events.build();
    }

    private synchronized long revision() {
      return puts.size();
    }

    private synchronized List<KeyValue> registerAndReplay(WatchCreateRequest watch) {
      created.add(watch);
      if (watch.getStartRevision() == 0) {
        return List.of();
      }
      return puts.subList((int) watch.getStartRevision() - 1, puts.size()).stream()
          .filter(put -> isWithin(put.getKey(), watch))
          .toList();
    }

    private static boolean isWithin(ByteString key, WatchCreateRequest watch) {
      var order = ByteString.unsignedLexicographicalComparator();
      return order.compare(key, watch.getKey()) >= 0 && order.compare(key, watch.getRangeEnd()) < 0;
    }

    private final class FakeKvService extends KVGrpc.KVImplBase {
      @Override
      public void put(PutRequest request, StreamObserver<PutResponse> observer) {
        add(request);
        observer.onNext(PutResponse.getDefaultInstance());
        observer.onCompleted();
      }

      @Override
      public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
        read(request, observer);
      }
    }

    private final class FakeWatchService extends WatchGrpc.WatchImplBase {
      @Override
      public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
        return new StreamObserver<>() {
          @Override
          public void onNext(WatchRequest request) {
            open(request.getCreateRequest(), observer);
          }

          @Override
          public void onError(Throwable failure) {
            removeWatch(observer); // the benchmark canceled the stream
          }

          @Override
          public void onCompleted() {
            observer.onCompleted();
          }
        };
      }
    }
  }
}
