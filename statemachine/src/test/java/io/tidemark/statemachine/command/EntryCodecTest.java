package io.tidemark.statemachine.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.statemachine.cluster.MemberChange;
import io.tidemark.statemachine.lease.LeaseCheckpoints;
import io.tidemark.statemachine.lease.LeaseExpiry;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EntryCodecTest {
  private static final BatchId ID = new BatchId(0x0102030405060708L, -2, 3);
  private static final long TIME_MILLIS = 0x19b76daa800L;
  private static final List<Command> COMMANDS =
      List.of(
          new Command.Put(TestRequests.put("k", "v")),
          new Command.DeleteRange(TestRequests.delete("a", "b")),
          new Command.Txn(TestRequests.txn(TestRequests.op(TestRequests.range("k")))),
          new Command.Compact(TestRequests.compact(7)),
          new Command.PublishMember(
              Member.newBuilder().setID(-1).setName("m").addClientURLs("http://h:1").build()),
          new Command.ChangeMembers(
              new MemberChange.Add(
                  Member.newBuilder().setID(5).addPeerURLs("p").setIsLearner(true).build(),
                  true,
                  1)),
          new Command.ChangeMembers(new MemberChange.Remove(-5, false)),
          new Command.ChangeMembers(new MemberChange.Update(5, List.of("p"))),
          new Command.ChangeMembers(new MemberChange.Promote(5, true)),
          new Command.AutoCompact(TestRequests.compact(7)),
          new Command.LeaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).setID(9).build()),
          new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(9).build()),
          new Command.CheckpointLeases(
              new LeaseCheckpoints(3, List.of(new LeaseCheckpoints.Checkpoint(9, 0x102, 0x101)))),
          new Command.ExpireLease(new LeaseExpiry(3, -2, 0x101)),
          new Command.Downgrade(
              1, DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion("0.4").build()),
          new Command.RaiseFeatureLevel(0x102, "99.0"));

  /**
   * The encoding specified in docs/internals/format.md. Changing it requires a new format version.
   */
  private static final String GOLDEN =
      "02" // version
          + "0102030405060708" // member id
          + "fffffffffffffffe" // incarnation
          + "0000000000000003" // sequence
          + "0000019b76daa800" // time
          + "00000010" // count
          + "01" // put
          + "00000006"
          + "0a016b120176"
          + "02" // delete range
          + "00000006"
          + "0a0161120162"
          + "03" // txn
          + "00000007"
          + "12050a030a016b"
          + "04" // compact
          + "00000002"
          + "0807"
          + "05" // publish member
          + "0000001a"
          + "08ffffffffffffffffff0112016d220a687474703a2f2f683a31"
          + "09" // member add
          + "0000000c"
          + "01000000010805" // strict flag, learner limit, ID
          + "1a01702801"
          + "0a" // member remove
          + "00000009"
          + "00fffffffffffffffb"
          + "0b" // member update
          + "00000005"
          + "08051a0170"
          + "0c" // member promote
          + "00000009"
          + "010000000000000005"
          + "0d" // auto compact
          + "00000002"
          + "0807"
          + "10" // lease grant
          + "00000004"
          + "083c1009"
          + "11" // lease revoke
          + "00000002"
          + "0809"
          + "12" // checkpoint leases
          + "00000020"
          + "0000000000000003000000000000000900000000000001020000000000000101"
          + "13" // expire lease
          + "00000018"
          + "0000000000000003fffffffffffffffe0000000000000101"
          + "08" // downgrade
          + "0000000b"
          + "00000001" // level
          + "08011203302e34"
          + "0e" // raise feature level
          + "00000008"
          + "00000102" // level
          + "39392e30";

  private static ByteString golden() {
    return hex(GOLDEN);
  }

  private static ByteString hex(String digits) {
    return ByteString.copyFrom(HexFormat.of().parseHex(digits));
  }

  private static ByteString encoded() {
    return EntryCodec.encode(ID, TIME_MILLIS, COMMANDS.stream().map(Command::encode).toList());
  }

  @Test
  void writesTheDocumentedBytes() {
    assertEquals(GOLDEN, HexFormat.of().formatHex(encoded().toByteArray()));
  }

  @Test
  void readsTheDocumentedBytes() {
    assertEquals(new CommandBatch(ID, COMMANDS), EntryCodec.decode(golden()));
    assertEquals(ID, EntryCodec.peekId(golden()));
    assertEquals(TIME_MILLIS, EntryCodec.peekTimeMillis(golden()));
  }

  @Test
  void theTimeMayBeAbsentButNotNegative() {
    assertEquals(0, EntryCodec.peekTimeMillis(EntryCodec.encode(ID, List.of())));
    ByteString negative = hex(GOLDEN.replace("0000019b76daa800", "ffffffffffffffff"));
    assertThrows(EntryFormatException.class, () -> EntryCodec.decode(negative));
  }

  @Test
  void anEntryMayBeEmpty() {
    ByteString empty = EntryCodec.encode(ID, List.of());
    assertEquals(EntryCodec.overheadBytes(), empty.size());
    assertEquals(new CommandBatch(ID, List.of()), EntryCodec.decode(empty));
  }

  @Test
  void rejectsEveryTruncatedEntry() {
    for (int size = 0; size < golden().size(); size++) {
      ByteString truncated = golden().substring(0, size);
      assertThrows(
          EntryFormatException.class, () -> EntryCodec.decode(truncated), "truncated at " + size);
    }
  }

  @Test
  void rejectsTrailingBytes() {
    ByteString longer = golden().concat(hex("00"));
    assertEquals(
        "1 trailing bytes after the last command",
        assertThrows(EntryFormatException.class, () -> EntryCodec.decode(longer)).getMessage());
  }

  @Test
  void versionMismatchErrorNamesBothVersions() {
    ByteString newer = hex("03").concat(golden().substring(1));
    String expected = "entry format version 3, this build reads 2";
    assertEquals(
        expected,
        assertThrows(EntryFormatException.class, () -> EntryCodec.decode(newer)).getMessage());
    assertEquals(
        expected,
        assertThrows(EntryFormatException.class, () -> EntryCodec.peekId(newer)).getMessage());
  }

  @Test
  void rejectsUnknownKinds() {
    for (String kind : List.of("00", "1f", "ff")) {
      ByteString entry = EntryCodec.encode(ID, List.of(hex(kind + "00000000")));
      EntryFormatException exception =
          assertThrows(EntryFormatException.class, () -> EntryCodec.decode(entry));
      assertEquals("unknown command kind " + Integer.parseInt(kind, 16), exception.getMessage());
    }
  }

  @Test
  void rejectsInvalidLengthsAndCounts() {
    ByteString header = golden().substring(0, 33);
    for (String body :
        List.of(
            "ffffffff", // a negative count
            "7fffffff", // more commands than bytes
            "00000001" + "01" + "ffffffff", // a negative length
            "00000001" + "01" + "00000001")) { // longer than the entry
      assertThrows(
          EntryFormatException.class, () -> EntryCodec.decode(header.concat(hex(body))), body);
    }
  }

  @Test
  void rejectsMalformedMessages() {
    for (String command :
        List.of(
            "01" + "00000002" + "0a05",
            "08" + "00000003" + "000000",
            "08" + "00000005" + "0000000108",
            "0e" + "00000000",
            "0e" + "00000003" + "000000",
            "09" + "00000004" + "01000000",
            "09" + "00000005" + "0200000001",
            "0a" + "00000008" + "0100000000000000",
            "0a" + "00000009" + "020000000000000005",
            "0c" + "0000000a" + "01000000000000000500",
            "12" + "00000001" + "00",
            "13" + "00000001" + "00")) {
      ByteString entry = EntryCodec.encode(ID, List.of(hex(command)));
      assertThrows(EntryFormatException.class, () -> EntryCodec.decode(entry), command);
    }
  }
}
