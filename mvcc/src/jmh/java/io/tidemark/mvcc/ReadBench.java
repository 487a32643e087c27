package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Benchmarks gets, paginated ranges and counts, at the current revision and 10,000 revisions
 * earlier.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 3, time = 5)
@Fork(1)
public class ReadBench {
  private static final int PAGE_SIZE = 500;

  @Param({"1000000", "10000000"})
  public int keys;

  @Param({"256"})
  public int valueBytes;

  private @Nullable BenchmarkStore filled;
  private @Nullable ReadView view;

  @Setup
  public void open() throws Exception {
    BenchmarkStore opened = BenchmarkStore.open(keys, valueBytes);
    filled = opened;
    view = opened.store.view();
  }

  @TearDown
  public void close() {
    view().close();
    filled().close();
  }

  @Benchmark
  public @Nullable KeyValue get() {
    return view().get(filled().randomKey(), 0);
  }

  @Benchmark
  public RangeResult pageOf500WithCountNow() {
    return page(0);
  }

  @Benchmark
  public RangeResult pageOf500WithCount10kBack() {
    return page(filled().pastRevision());
  }

  @Benchmark
  public RangeResult namespaceNow() {
    return namespace(0);
  }

  @Benchmark
  public RangeResult namespace10kBack() {
    return namespace(filled().pastRevision());
  }

  @Benchmark
  public long countNow() {
    return view().count(KeyRange.from(filled().randomKey()), 0);
  }

  @Benchmark
  public long count10kBack() {
    return view().count(KeyRange.from(filled().randomKey()), filled().pastRevision());
  }

  /** Reads one page of a paginated list, from a random key to the end of the prefix. */
  private RangeResult page(long revision) {
    ByteString from = filled().randomKey();
    KeyRange range = new KeyRange(from, ByteString.copyFromUtf8("/registry/pods0"));
    return view().range(query(range, revision, PAGE_SIZE));
  }

  /** Reads the first page of a namespace, which holds 1/1,000 of the keys. */
  private RangeResult namespace(long revision) {
    ByteString key = filled().randomKey();
    ByteString prefix = key.substring(0, "/registry/pods/namespace-000/".length());
    return view().range(query(KeyRange.prefix(prefix), revision, PAGE_SIZE));
  }

  private static RangeQuery query(KeyRange range, long revision, long limit) {
    return new RangeQuery(
        range, revision, limit, SortOrder.NONE, SortTarget.KEY, false, false, RevisionBounds.NONE);
  }

  private ReadView view() {
    return java.util.Objects.requireNonNull(view);
  }

  private BenchmarkStore filled() {
    return java.util.Objects.requireNonNull(filled);
  }
}
