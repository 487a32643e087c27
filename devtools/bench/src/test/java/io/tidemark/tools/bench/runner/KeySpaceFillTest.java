package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.MeasurementListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeySpaceFillTest {
  private final ConcurrentLinkedQueue<TxnRequest> received = new ConcurrentLinkedQueue<>();

  private void fill(BenchKeySpace keys) throws IOException, InterruptedException {
    Server server = LoopbackServer.start(new FakeKvService());
    try {
      BenchTarget benchTarget = LoopbackServer.target(server);
      new BenchRunner(
              benchTarget,
              keys,
              BenchPhases.of(Duration.ZERO, Duration.ofSeconds(1)),
              MeasurementListener.noop())
          .fill();
    } finally {
      server.shutdownNow();
    }
  }

  /**
   * Values near the request size limit are sent one per transaction, small values 100 per
   * transaction.
   */
  @ParameterizedTest
  @CsvSource({"0, 100", "16, 100", "16384, 64", "131072, 8", "700000, 1", "1500000, 1"})
  void batchesPutsWithinRequestSizeLimit(int valueBytes, int putsPerTxn)
      throws IOException, InterruptedException {
    fill(new BenchKeySpace("f/", putsPerTxn + 1, valueBytes, 1));
    assertEquals(
        List.of(1, putsPerTxn),
        received.stream().map(TxnRequest::getSuccessCount).sorted().toList());
  }

  @Test
  void putsEachKeyOnce() throws IOException, InterruptedException {
    BenchKeySpace keys = new BenchKeySpace("f/", 250, 16, 1);
    fill(keys);
    assertEquals(
        IntStream.range(0, 250).mapToObj(keys::key).toList(),
        received.stream()
            .flatMap(txn -> txn.getSuccessList().stream())
            .map(op -> op.getRequestPut().getKey())
            .sorted(ByteString.unsignedLexicographicalComparator())
            .toList());
  }

  private final class FakeKvService extends KVGrpc.KVImplBase {
    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
      received.add(request);
      observer.onNext(TxnResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
