package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.Compare.CompareResult;
import io.tidemark.api.etcdserverpb.Compare.CompareTarget;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest.SortOrder;
import io.tidemark.api.etcdserverpb.RangeRequest.SortTarget;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.statemachine.command.Command;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/** Generates random commands over a few keys and low revisions, so that they often conflict. */
public final class CommandArbitraries {
  private CommandArbitraries() {}

  /** Generates KV, compaction and lease commands. */
  public static Arbitrary<Command> commands() {
    return Arbitraries.frequencyOf(
        tuple(5, puts().map(Command::put)),
        tuple(2, deletes().map(Command::deleteRange)),
        tuple(6, txns(2).map(Command::txn)),
        tuple(
            1,
            Arbitraries.longs()
                .between(-2, 20)
                .map(revision -> Command.of(m -> m.setCompact(TestRequests.compact(revision))))),
        tuple(2, grants()),
        tuple(1, revokes()),
        tuple(2, checkpoints()),
        tuple(2, expiries()));
  }

  /** Generates lease IDs from a small set, so that commands conflict. Negative IDs are valid. */
  static Arbitrary<Long> leases() {
    return Arbitraries.of(7L, 8L, -9L);
  }

  private static Arbitrary<Command> grants() {
    return Combinators.combine(
            Arbitraries.of(7L, 8L, -9L, 0L), Arbitraries.of(1L, 2L, 9_000_000_001L))
        .as((id, ttl) ->
            Command.of(m ->
                m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build())));
  }

  private static Arbitrary<Command> revokes() {
    return leases()
        .map(id ->
            Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build())));
  }

  /** Generates 0, which a test replaces with the index of the lease's grant, or a stale index. */
  private static Arbitrary<Long> grantIndexes() {
    return Arbitraries.frequency(Tuple.of(4, 0L), Tuple.of(1, -1L));
  }

  private static Arbitrary<Long> terms() {
    return Arbitraries.frequency(Tuple.of(9, ReferenceStateMachine.TERM), Tuple.of(1, 2L));
  }

  private static Arbitrary<Command> checkpoints() {
    Arbitrary<CheckpointLeasesRequest.Checkpoint> checkpoint =
        Combinators.combine(leases(), grantIndexes(), Arbitraries.longs().between(0, 3))
            .as((id, granted, millis) ->
                CheckpointLeasesRequest.Checkpoint.newBuilder()
                    .setId(id)
                    .setGrantIndex(granted)
                    .setMillis(millis)
                    .build());
    return Combinators.combine(terms(), checkpoint.list().ofMaxSize(3))
        .as((term, all) ->
            CheckpointLeasesRequest.newBuilder().setTerm(term).addAllCheckpoints(all))
        .map(request -> Command.of(m -> m.setCheckpointLeases(request)));
  }

  private static Arbitrary<Command> expiries() {
    return Combinators.combine(terms(), leases(), grantIndexes())
        .as((term, id, granted) ->
            ExpireLeaseRequest.newBuilder().setTerm(term).setId(id).setGrantIndex(granted))
        .map(request -> Command.of(m -> m.setExpireLease(request)));
  }

  private static Tuple.Tuple2<Integer, Arbitrary<? extends Command>> tuple(
      int weight, Arbitrary<? extends Command> commands) {
    return Tuple.of(weight, commands);
  }

  static Arbitrary<ByteString> keys() {
    return Arbitraries.of("a", "b", "b\0", "c", "d", "e", "\u00ff").map(TestRequests::bytes);
  }

  static Arbitrary<ByteString> ends() {
    return Arbitraries.frequencyOf(
        Tuple.of(4, Arbitraries.just(ByteString.EMPTY)),
        Tuple.of(2, keys()),
        Tuple.of(2, Arbitraries.just(TestRequests.bytes(TestRequests.OPEN_END))));
  }

  static Arbitrary<ByteString> values() {
    return Arbitraries.of("", "1", "2", "\u00e9").map(TestRequests::bytes);
  }

  static Arbitrary<Boolean> trueOneIn(int oneIn) {
    return Arbitraries.integers().between(1, oneIn).map(number -> number == oneIn);
  }

  static Arbitrary<Long> revisions() {
    return Arbitraries.frequencyOf(
        Tuple.of(6, Arbitraries.just(0L)), Tuple.of(4, Arbitraries.longs().between(-3, 24)));
  }

  static Arbitrary<PutRequest> puts() {
    return Combinators.combine(
            keys(), values(), trueOneIn(6), trueOneIn(6), trueOneIn(2), trueOneIn(3), leases())
        .as((key, value, ignoreValue, ignoreLease, previous, leased, lease) ->
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(ignoreValue ? ByteString.EMPTY : value)
                .setIgnoreValue(ignoreValue)
                .setIgnoreLease(ignoreLease)
                .setPrevKv(previous)
                .setLease(leased ? lease : 0)
                .build());
  }

  static Arbitrary<DeleteRangeRequest> deletes() {
    return Combinators.combine(keys(), ends(), trueOneIn(2))
        .as((key, end, previous) ->
            DeleteRangeRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(end)
                .setPrevKv(previous)
                .build());
  }

  /** Generates ranges with all options. */
  public static Arbitrary<RangeRequest> ranges() {
    Arbitrary<RangeRequest> plain =
        Combinators.combine(keys(), ends(), revisions(), Arbitraries.longs().between(-1, 4))
            .as((key, end, revision, limit) ->
                RangeRequest.newBuilder()
                    .setKey(key)
                    .setRangeEnd(end)
                    .setRevision(revision)
                    .setLimit(limit)
                    .build());
    Arbitrary<SortOrder> orders =
        Arbitraries.of(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND);
    Arbitrary<SortTarget> targets =
        Arbitraries.of(
            SortTarget.KEY,
            SortTarget.VERSION,
            SortTarget.CREATE,
            SortTarget.MOD,
            SortTarget.VALUE);
    return Combinators.combine(
            plain, orders, targets, trueOneIn(4), trueOneIn(6), bounds(), bounds(), bounds())
        .as((range, order, target, keysOnly, countOnly, minMod, maxMod, maxCreate) ->
            range.toBuilder()
                .setSortOrder(order)
                .setSortTarget(target)
                .setKeysOnly(keysOnly)
                .setCountOnly(countOnly)
                .setMinModRevision(minMod)
                .setMaxModRevision(maxMod)
                .setMaxCreateRevision(maxCreate)
                .build());
  }

  private static Arbitrary<Long> bounds() {
    return Arbitraries.frequencyOf(
        Tuple.of(6, Arbitraries.just(0L)), Tuple.of(1, Arbitraries.longs().between(1, 15)));
  }

  static Arbitrary<Compare> compares() {
    Arbitrary<CompareTarget> targets =
        Arbitraries.of(
            CompareTarget.VERSION,
            CompareTarget.CREATE,
            CompareTarget.MOD,
            CompareTarget.VALUE,
            CompareTarget.LEASE);
    Arbitrary<CompareResult> results =
        Arbitraries.of(
            CompareResult.EQUAL,
            CompareResult.GREATER,
            CompareResult.LESS,
            CompareResult.NOT_EQUAL);
    return Combinators.combine(
            keys(), ends(), targets, results, Arbitraries.longs().between(0, 4), values())
        .as((key, end, target, result, number, value) ->
            operand(
                Compare.newBuilder()
                    .setKey(key)
                    .setRangeEnd(end)
                    .setTarget(target)
                    .setResult(result),
                number,
                value));
  }

  private static Compare operand(Compare.Builder compare, long number, ByteString value) {
    return switch (compare.getTarget()) {
      case VERSION -> compare.setVersion(number).build();
      case CREATE -> compare.setCreateRevision(number).build();
      case MOD -> compare.setModRevision(number * 3).build();
      case VALUE -> compare.setValue(value).build();
      case LEASE -> compare.setLease(number / 3).build();
      case UNRECOGNIZED -> throw new AssertionError("not generated");
    };
  }

  /** Generates transactions nested at most {@code depth} levels deep. */
  public static Arbitrary<TxnRequest> txns(int depth) {
    return Combinators.combine(
            compares().list().ofMaxSize(2),
            operations(depth).list().ofMaxSize(3),
            operations(depth).list().ofMaxSize(3))
        .as(TestRequests::txn);
  }

  private static Arbitrary<RequestOp> operations(int depth) {
    Arbitrary<RequestOp> puts = puts().map(TestRequests::op);
    Arbitrary<RequestOp> deletes = deletes().map(TestRequests::op);
    Arbitrary<RequestOp> ranges = ranges().map(TestRequests::op);
    if (depth == 0) {
      return Arbitraries.oneOf(puts, deletes, ranges);
    }
    return Arbitraries.frequencyOf(
        Tuple.of(4, puts),
        Tuple.of(2, deletes),
        Tuple.of(2, ranges),
        Tuple.of(2, txns(depth - 1).map(TestRequests::op)));
  }
}
