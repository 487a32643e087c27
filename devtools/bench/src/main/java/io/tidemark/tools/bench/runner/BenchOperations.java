package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.client.ResponseScanner;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The {@link BenchOperation} implementations that {@code ClientLoops} runs. */
final class BenchOperations {
  static final String CONFLICTS = "conflicts";

  private BenchOperations() {}

  /** Puts a random key. */
  record Put(BenchKeySpace keys, SplittableRandom random) implements BenchOperation {

    @Override
    public UnaryCall firstCall() {
      PutRequest request =
          PutRequest.newBuilder()
              .setKey(keys.randomKey(random))
              .setValue(keys.randomValue(random))
              .build();
      return new UnaryCall(BenchMethodDescriptors.PUT, request);
    }
  }

  /** Reads a random key, or a range that starts at a random key. */
  static final class Range implements BenchOperation {
    private final BenchKeySpace keys;
    private final SplittableRandom random;
    private final BenchWorkload.Range workload;
    private final ByteString end;

    Range(BenchKeySpace keys, SplittableRandom random, BenchWorkload.Range workload) {
      this.keys = keys;
      this.random = random;
      this.workload = workload;
      this.end = workload.limit() == 0 ? ByteString.EMPTY : keys.prefixEnd();
    }

    @Override
    public UnaryCall firstCall() {
      RangeRequest request =
          RangeRequest.newBuilder()
              .setKey(keys.randomKey(random))
              .setRangeEnd(end)
              .setLimit(workload.limit())
              .setSerializable(workload.serializable())
              .build();
      return new UnaryCall(BenchMethodDescriptors.RANGE_DISCARDING, request);
    }
  }

  /** Reads or puts a random key. */
  static final class Mixed implements BenchOperation {
    private final SplittableRandom random;
    private final int readPercent;
    private final BenchOperation read;
    private final BenchOperation put;

    Mixed(BenchKeySpace keys, SplittableRandom random, BenchWorkload.Mixed workload) {
      this.random = random;
      this.readPercent = workload.readPercent();
      this.read =
          new Range(
              keys,
              random,
              new BenchWorkload.Range(workload.concurrency(), workload.serializable(), 0));
      this.put = new Put(keys, random);
    }

    @Override
    public UnaryCall firstCall() {
      return (random.nextInt(100) < readPercent ? read : put).firstCall();
    }
  }

  /** Reads a key, then puts it in a transaction guarded by the mod revision that was read. */
  static final class Txn implements BenchOperation {
    private final BenchKeySpace keys;
    private final SplittableRandom random;
    private final boolean serializable;
    private final LatencyRecorder recorder;
    private ByteString key = ByteString.EMPTY;
    private boolean reading;

    Txn(
        BenchKeySpace keys,
        SplittableRandom random,
        boolean serializable,
        LatencyRecorder recorder) {
      this.keys = keys;
      this.random = random;
      this.serializable = serializable;
      this.recorder = recorder;
    }

    @Override
    public UnaryCall firstCall() {
      key = keys.randomKey(random);
      reading = true;
      return new UnaryCall(
          BenchMethodDescriptors.RANGE_WITH_RESPONSE,
          RangeRequest.newBuilder().setKey(key).setSerializable(serializable).build());
    }

    @Override
    public @Nullable UnaryCall nextCall(byte[] response) {
      try {
        if (reading) {
          reading = false;
          return new UnaryCall(
              BenchMethodDescriptors.TXN, guardedPut(ResponseScanner.firstModRevision(response)));
        }
        if (!ResponseScanner.txnSucceeded(response)) {
          recorder.incrementNote(CONFLICTS);
        }
        return null;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private TxnRequest guardedPut(long modRevision) {
      PutRequest put =
          PutRequest.newBuilder().setKey(key).setValue(keys.randomValue(random)).build();
      return putIfUnchanged(put, modRevision).build();
    }
  }

  /** Returns a transaction that performs {@code put} if its key has the given mod revision. */
  static TxnRequest.Builder putIfUnchanged(PutRequest put, long modRevision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(put.getKey())
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(modRevision))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put));
  }
}
