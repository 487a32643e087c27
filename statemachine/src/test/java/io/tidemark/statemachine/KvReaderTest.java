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
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeChunkIterator;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests ranges, streamed ranges and read-only transactions on a view of a real store. */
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
        KvReader.readOnlyTxnResponse(view, request, new KvCounters(), () -> false));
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

  private List<RangeResponse> stream(RangeRequest request, int chunkBytes) {
    List<RangeResponse> chunks = new ArrayList<>();
    try (ReadView view = fixture.store().view()) {
      RangeChunkIterator stream = new RangeChunkIterator(view, request, chunkBytes, 16 << 20);
      ByteString all = ByteString.EMPTY;
      while (stream.hasNext()) {
        ByteString chunk = next(stream, view);
        all = all.concat(chunk);
        chunks.add(parse(chunk));
      }
      assertEquals(parse(KvReader.rangeResponse(view, request)), parse(all), "merged");
    }
    for (RangeResponse chunk : chunks.subList(0, chunks.size() - 1)) {
      assertEquals(
          RangeResponse.newBuilder().addAllKvs(chunk.getKvsList()).build(),
          chunk,
          "chunks before the last contain only kvs");
    }
    assertTrue(chunks.get(chunks.size() - 1).hasHeader());
    return chunks;
  }

  /** Returns the next chunk as RangeStream sends it. */
  private static ByteString next(RangeChunkIterator stream, ReadView view) {
    RangeResult chunk = stream.copy(view).next();
    assertEquals(chunk, stream.next());
    return stream.hasNext() ? chunk.kvs() : ResponseEncoder.range(view.revision(), chunk);
  }

  private static List<Integer> sizes(List<RangeResponse> chunks) {
    return chunks.stream().map(RangeResponse::getKvsCount).toList();
  }

  private void fill(int count, int valueBytes) {
    List<Command> commands = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      commands.add(new Command.Put(put(String.format("k%04d", i), "v".repeat(valueBytes))));
    }
    fixture.apply(commands);
  }

  @Test
  void smallChunksGrow() {
    fill(100, 1);
    assertEquals(List.of(10, 20, 40, 30), sizes(stream(range("k", OPEN_END), 1 << 20)));
    assertEquals(List.of(10, 20, 5), sizes(stream(limited(35), 1 << 20)));
    assertEquals(List.of(10, 20), sizes(stream(limited(30), 1 << 20)));
    assertEquals(List.of(10), sizes(stream(limited(10), 1 << 20)));
    assertEquals(List.of(3), sizes(stream(limited(3), 1 << 20)));
    assertTrue(stream(limited(30), 1 << 20).get(1).getMore());
    assertEquals(100, stream(limited(30), 1 << 20).get(1).getCount());
  }

  private static RangeRequest limited(long limit) {
    return range("k", OPEN_END).toBuilder().setLimit(limit).build();
  }

  @Test
  void largeChunksShrink() {
    fill(30, 1000);
    // Ten key-value pairs are about 10 kB. The limit halves while chunks exceed twice the target
    // size.
    assertEquals(List.of(10, 5, 2), sizes(stream(range("k", OPEN_END), 1000)).subList(0, 3));
    assertEquals(List.of(10, 5, 2, 1, 1), sizes(stream(range("k", OPEN_END), 100)).subList(0, 5));
    // The limit is unchanged while chunks are between half and twice the target size.
    assertEquals(List.of(10, 10, 10), sizes(stream(range("k", OPEN_END), 10_000)));
  }

  @Test
  void streamAlwaysHasFinalChunk() {
    fixture.put("k", "1");
    assertEquals(List.of(0), sizes(stream(range("x"), 1000)));
    assertEquals(List.of(1), sizes(stream(range("k"), 1000)));
    assertEquals(List.of(0), sizes(stream(range("z", "a"), 1000)));
    fill(20, 1);
    List<RangeResponse> count =
        stream(range("k", OPEN_END).toBuilder().setCountOnly(true).build(), 1000);
    assertEquals(List.of(0), sizes(count));
    assertEquals(21, count.get(0).getCount());
  }

  @Test
  void aStreamStaysAtItsRevision() {
    fill(40, 1);
    long revision = fixture.store().revision();
    try (ReadView view = fixture.store().view()) {
      RangeChunkIterator stream =
          new RangeChunkIterator(view, range("k", OPEN_END), 1 << 20, 16 << 20);
      ByteString all = next(stream, view);
      fixture.put("k0039", "changed");
      fixture.put("k9", "new");
      while (stream.hasNext()) {
        all = all.concat(next(stream, view));
      }
      RangeResponse merged = parse(all);
      assertEquals(40, merged.getKvsCount());
      assertEquals(bytes("v"), merged.getKvs(39).getValue());
      assertEquals(revision, merged.getHeader().getRevision());
    }
    assertEquals(
        40,
        stream(range("k", OPEN_END).toBuilder().setRevision(revision).build(), 1000).stream()
            .mapToInt(RangeResponse::getKvsCount)
            .sum());
  }

  @Test
  void aStreamOutOfBoundsFailsAtItsFirstChunk() {
    fixture.put("k", "1");
    try (ReadView view = fixture.store().view()) {
      RangeChunkIterator stream = new RangeChunkIterator(view, rangeAt("k", 9), 1000, 16 << 20);
      assertTrue(stream.hasNext());
      assertThrows(FutureRevisionException.class, stream::next);
    }
  }
}
