package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the bump that a restore leaves to the first entry with a time. */
final class ClockBumpApplyTest {
  private static final long TIME = Instant.parse("2026-01-02T00:00:00Z").toEpochMilli();
  private static final long CLOCK = 86_400_000_000L;
  private static final Command PUT =
      Command.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());

  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Leaves the store at revision 2, with a pending bump. */
  private void restore(ClockBump bump) {
    fixture.apply(PUT);
    try (WriteTxn txn = fixture.store().begin(1, fixture.index() + 1)) {
      txn.tablePut(SystemTable.META, ClockBump.KEY, bump.encode());
      txn.commit();
    }
    fixture.advance();
    fixture.reopen();
  }

  @Test
  void onlyTheFirstEntryWithATimeBumps() {
    restore(ClockBump.DEFAULT);
    assertEquals(0, fixture.applyAt(0, PUT).compactRevision());
    assertEquals(3, fixture.store().revision());

    AppliedEntry first = fixture.applyAt(TIME, PUT);
    assertEquals(CLOCK, first.compactRevision());
    assertEquals(CLOCK + 1, first.batches().getFirst().revision());
    try (ReadView view = fixture.store().view()) {
      assertEquals(CLOCK, view.compactRevision());
      assertEquals(
          new RevisionStamp(CLOCK + 1, CLOCK + 1, TIME, "", false),
          StampTable.find(view, CLOCK + 1));
    }

    fixture.applyAt(TIME + 1000, PUT);
    fixture.reopen();
    fixture.applyAt(TIME + 2000, PUT);
    assertEquals(CLOCK + 3, fixture.store().revision());
  }

  @ParameterizedTest
  @CsvSource({
    // The fallback is ahead of the clock, where the next restore would start too.
    "86000000000, 88000000000, 2026-01-02T00:00:00Z, 86400000000",
    "86400000000, 88000000000, 2026-01-02T00:00:00Z, 88000000000",
    "0, 2000000000, 1970-01-02T00:00:00Z, 2000000000",
    "0, 0, 1970-01-02T00:00:00Z, 1000000002",
    "0, 0, 2300-01-01T00:00:00Z, 1000000002"
  })
  void theClockIsUsedIfItIsAboveTheKnownRevisions(
      long known, long fallback, Instant time, long expected) {
    restore(new ClockBump(known, fallback));
    assertEquals(expected, fixture.applyAt(time.toEpochMilli(), PUT).compactRevision());
  }

  @Test
  void aReplayCanEndBeforeOrAfterTheBump() {
    restore(ClockBump.DEFAULT);
    long index = fixture.index() + 1;
    ByteString entry = EntryCodec.encode(new BatchId(1, 2, index), TIME, List.of(PUT.encode()));
    assertFalse(fixture.stateMachine().applyUpTo(1, index, entry, CLOCK - 1));
    assertEquals(2, fixture.store().revision());
    assertTrue(fixture.stateMachine().applyUpTo(1, index, entry, CLOCK + 1));
    assertEquals(CLOCK + 1, fixture.store().revision());
  }
}
