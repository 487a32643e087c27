package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests ranges, their chunks and read-only transactions on a view of a real store. */
final class KvReaderTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private RangeResponse read(RangeRequest request) {
    try (ReadView view = fixture.store().view()) {
      return parse(KvReader.rangeResponse(view, request));
    }
  }

  private static RangeResponse parse(ByteString response) {
    try {
      return RangeResponse.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("unreadable response", e);
    }
  }

  private EtcdError readError(RangeRequest request) {
    return RangeEvaluator.toEtcdError(assertThrows(RevisionException.class, () -> read(request)));
  }

  @Test
  void rangeHeaderAlwaysHasCurrentRevision() {
    fixture.put("k", "1");
    fixture.put("k", "2");
    RangeResponse past = read(rangeAt("k", 2));
    assertEquals(3, past.getHeader().getRevision());
    assertEquals(bytes("1"), past.getKvs(0).getValue());
    RangeResponse missing = read(range("x"));
    assertEquals(3, missing.getHeader().getRevision());
    assertEquals(0, missing.getCount());
    assertEquals(
        bytes("2"),
        read(rangeAt("k", -7)).getKvs(0).getValue(),
        "a negative revision reads the latest version");
  }

  @Test
  void rejectsCompactedAndFutureRevisions() {
    fixture.put("k", "1");
    fixture.put("k", "2");
    fixture.compact(3);
    assertEquals(EtcdError.COMPACTED, readError(rangeAt("k", 2)));
    assertEquals(EtcdError.FUTURE_REV, readError(rangeAt("k", 4)));
    assertEquals(1, read(rangeAt("k", 3)).getCount());
  }

  @Test
  void honorsLimitCountOnlyAndKeysOnly() {
    for (int i = 0; i < 5; i++) {
      fixture.put("k" + i, "v");
    }
    RangeResponse limitedResponse = read(range("k", "l").toBuilder().setLimit(2).build());
    assertEquals(
        List.of(2, 5L, true),
        List.of(
            limitedResponse.getKvsCount(), limitedResponse.getCount(), limitedResponse.getMore()));
    RangeResponse count = read(range("k", "l").toBuilder().setCountOnly(true).setLimit(2).build());
    assertEquals(
        List.of(0, 5L, false), List.of(count.getKvsCount(), count.getCount(), count.getMore()));
    RangeResponse keys = read(range("k", OPEN_END).toBuilder().setKeysOnly(true).build());
    assertEquals(5, keys.getKvsCount());
    assertTrue(keys.getKvsList().stream().allMatch(kv -> kv.getValue().isEmpty()));
    assertEquals(6, keys.getKvs(4).getModRevision());
  }

  private static TxnResponse readOnlyTxn(ReadView view, TxnRequest request)
      throws InvalidProtocolBufferException {
    return TxnResponse.parseFrom(
        ResponseEncoder.headerOnly(view.revision())
            .concat(
                KvReader.readOnlyTxn(view, request, new KvCounters(), () -> false).readAll(view)));
  }

  @Test
  void readOnlyTransactionsReadOneState() throws Exception {
    fixture.put("a", "1");
    fixture.put("a", "2");
    try (ReadView view = fixture.store().view()) {
      fixture.put("a", "3");
      TxnResponse response =
          readOnlyTxn(
              view,
              txn(
                  List.of(exists("a"), absent("b")),
                  List.of(op(range("a")), op(rangeAt("a", 2)), op(rangeAt("a", -1))),
                  List.of()));
      assertTrue(response.getSucceeded());
      assertEquals(3, response.getHeader().getRevision());
      assertEquals(
          List.of("2", "1", "2"),
          response.getResponsesList().stream()
              .map(op -> op.getResponseRange().getKvs(0).getValue().toStringUtf8())
              .toList());
      assertTrue(
          response.getResponsesList().stream()
              .allMatch(op -> op.getResponseRange().getHeader().getRevision() == 3));
      assertFalse(
          readOnlyTxn(view, txn(List.of(exists("b")), List.of(), List.of())).getSucceeded());
    }
  }

  @Test
  void readOnlyTxnFailsAsAWhole() throws Exception {
    fixture.put("a", "1");
    fixture.put("a", "2");
    fixture.compact(3);
    try (ReadView view = fixture.store().view()) {
      for (long revision : List.of(2L, -1L)) {
        CompactedException compacted =
            assertThrows(
                CompactedException.class,
                () -> readOnlyTxn(view, txn(op(range("a")), op(rangeAt("a", revision)))));
        assertEquals(new CompactedException(revision, 3).getMessage(), compacted.getMessage());
      }
      assertThrows(
          FutureRevisionException.class, () -> readOnlyTxn(view, txn(op(rangeAt("a", 4)))));
      TxnResponse other =
          readOnlyTxn(view, txn(List.of(), List.of(op(range("a"))), List.of(op(rangeAt("a", 99)))));
      assertEquals(1, other.getResponsesCount());
    }
  }

  private static RangeScan measure(ReadView view, RangeRequest request) {
    view.measureOnly();
    return view.scan(
        RangeEvaluator.toQuery(request), EarlierWrites.NONE, RangeResponse.KVS_FIELD_NUMBER);
  }

  /** Reads a range in chunks as RangeStream does, and returns the number of keys in each. */
  private List<Integer> chunkSizes(RangeRequest request, int maxKeys, int targetBytes) {
    List<Integer> sizes = new ArrayList<>();
    try (ReadView view = fixture.store().view()) {
      RangeScan scan = measure(view, request);
      ByteString all = ByteString.EMPTY;
      while (all.size() < scan.bytes()) {
        ByteString chunk = view.read(scan, all.size(), maxKeys, targetBytes);
        assertEquals(chunk, view.read(scan, all.size(), maxKeys, targetBytes), "read again");
        all = all.concat(chunk);
        sizes.add(parse(chunk).getKvsCount());
      }
      assertEquals(
          read(request),
          parse(
              ResponseEncoder.headerOnly(view.revision())
                  .concat(all)
                  .concat(ResponseEncoder.rangeTail(scan.more(), scan.count()))));
    }
    return sizes;
  }

  private void fill(int count, int valueBytes) {
    List<Command> commands = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      commands.add(Command.put(put(String.format("k%04d", i), "v".repeat(valueBytes))));
    }
    fixture.apply(commands);
  }

  @Test
  void chunksEndAtTheirNumberOfKeysAndAtTheLimit() {
    fill(100, 1);
    assertEquals(List.of(40, 40, 20), chunkSizes(range("k", OPEN_END), 40, 1 << 20));
    assertEquals(List.of(15, 15, 5), chunkSizes(limited(35), 15, 1 << 20));
    assertEquals(List.of(15, 15), chunkSizes(limited(30), 15, 1 << 20));
    assertEquals(List.of(3), chunkSizes(limited(3), 15, 1 << 20));
  }

  private static RangeRequest limited(long limit) {
    return range("k", OPEN_END).toBuilder().setLimit(limit).build();
  }

  @Test
  void chunksEndWithTheKeyThatReachesTheirSize() {
    fill(30, 1000);
    assertEquals(List.of(10, 10, 10), chunkSizes(range("k", OPEN_END), 100, 10_000));
    assertEquals(List.of(1, 1, 1), chunkSizes(limited(3), 100, 100));
  }

  @Test
  void aRangeWithoutKeyValuesHasNoChunks() {
    fixture.put("k", "1");
    assertEquals(List.of(), chunkSizes(range("x"), 10, 1000));
    assertEquals(List.of(1), chunkSizes(range("k"), 10, 1000));
    assertEquals(List.of(), chunkSizes(range("z", "a"), 10, 1000));
    assertEquals(
        List.of(),
        chunkSizes(range("k", OPEN_END).toBuilder().setCountOnly(true).build(), 10, 1000));
  }

  @Test
  void chunksStayAtTheirRevision() {
    fill(40, 1);
    long revision = fixture.store().revision();
    try (ReadView view = fixture.store().view()) {
      RangeScan scan = measure(view, range("k", OPEN_END));
      ByteString first = view.read(scan, 0, 10, 1 << 20);
      fixture.put("k0039", "changed");
      fixture.put("k9", "new");
      RangeResponse merged = parse(first.concat(view.read(scan, first.size(), 100, 1 << 20)));
      assertEquals(40, merged.getKvsCount());
      assertEquals(bytes("v"), merged.getKvs(39).getValue());
    }
    assertEquals(
        List.of(30, 10),
        chunkSizes(range("k", OPEN_END).toBuilder().setRevision(revision).build(), 30, 1 << 20));
  }

  @Test
  void aRangeOutOfBoundsFailsBeforeItsFirstChunk() {
    fixture.put("k", "1");
    assertThrows(FutureRevisionException.class, () -> chunkSizes(rangeAt("k", 9), 10, 1000));
  }
}
