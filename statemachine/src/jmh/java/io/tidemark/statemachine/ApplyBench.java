package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures decoding and applying entries of 64 commands on a real store. Scores are per command.
 * Every entry uses the same keys, so no read reaches RocksDB.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 3, time = 5)
@Fork(1)
@OperationsPerInvocation(ApplyBench.COMMANDS)
public class ApplyBench {
  static final int COMMANDS = 64;

  private static final long TERM = 1;
  private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(256));

  private final List<ByteString> puts = encodeEach(i -> Command.put(put(i).build()));
  private final List<ByteString> txns = encodeEach(i -> Command.txn(guardedPut(put(i))));
  private final List<List<ByteString>> leaseEntries = leaseEntries();

  private @Nullable MvccStore store;
  private @Nullable EntryApplier stateMachine;
  private long index;

  @Setup
  public void open() throws IOException {
    MvccStore opened = MvccStore.open(Files.createTempDirectory("apply"), MvccLimits.defaults());
    store = opened;
    Member initialMember = Member.newBuilder().setID(1).build();
    stateMachine =
        new EntryApplier(opened, new InitialCluster(1, List.of(initialMember)), new AuthStore());
  }

  @TearDown
  public void close() {
    Objects.requireNonNull(store).close();
  }

  @Benchmark
  public void overwrite() {
    apply(puts);
  }

  @Benchmark
  public void compareAndPut() {
    apply(txns);
  }

  /** Grants each lease, attaches a key and expires the lease. */
  @Benchmark
  public void lifeOfALease() {
    long granted = index + 1;
    leaseEntries.forEach(this::apply);
    apply(
        encodeEach(id ->
            Command.of(m ->
                m.setExpireLease(
                    ExpireLeaseRequest.newBuilder()
                        .setTerm(TERM)
                        .setId(id)
                        .setGrantIndex(granted)
                        .build()))));
  }

  private void apply(List<ByteString> commands) {
    ByteString entry = EntryCodec.encode(new BatchId(1, 1, ++index), commands);
    List<CommandResult> results =
        Objects.requireNonNull(stateMachine).apply(TERM, index, entry).results();
    if (results.size() != commands.size()
        || !results.stream().allMatch(CommandResult.Success.class::isInstance)) {
      throw new IllegalStateException("apply failed: " + results);
    }
  }

  private static List<List<ByteString>> leaseEntries() {
    return List.of(
        encodeEach(id ->
            Command.of(
                m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(1).build()))),
        encodeEach(id -> Command.put(put(id).setLease(id).build())));
  }

  private static List<ByteString> encodeEach(IntFunction<Command> command) {
    return IntStream.rangeClosed(1, COMMANDS).mapToObj(command).map(Command::encode).toList();
  }

  private static PutRequest.Builder put(int number) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("/registry/leases/node-" + number))
        .setValue(VALUE);
  }

  /** Wraps a put in a transaction whose compare always succeeds. */
  private static TxnRequest guardedPut(PutRequest.Builder put) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(put.getKey())
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.LESS)
                .setModRevision(Long.MAX_VALUE))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
        .build();
  }
}
