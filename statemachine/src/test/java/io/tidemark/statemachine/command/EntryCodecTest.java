package io.tidemark.statemachine.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.CountQuotasRequest;
import io.tidemark.api.logpb.DeleteQuotaCommand;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.LogEntry;
import io.tidemark.api.logpb.LogProto;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.testing.TestAuthCommands;
import io.tidemark.statemachine.testing.TestRequests;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code ApplyCorpusTest} has the recorded bytes of every kind of command. */
final class EntryCodecTest {
  private static final BatchId ID = new BatchId(0x0102030405060708L, -2, 3);
  private static final long TIME_MILLIS = 0x19b76daa800L;
  private static final Command PUT = Command.put(TestRequests.put("k", "v"));
  private static final Member MEMBER = Member.newBuilder().setID(-5).addPeerURLs("p").build();
  private static final List<Command> COMMANDS =
      List.of(
          PUT,
          PUT.withUser(new AuthInfo("u", 7)),
          Command.put(TestRequests.put("k", "v".repeat(600_000))).withUser(new AuthInfo("u", 7)),
          Command.deleteRange(TestRequests.delete("a", "b")),
          Command.txn(TestRequests.txn(TestRequests.op(TestRequests.range("k")))),
          Command.txn(TestRequests.txn()),
          Command.of(m -> m.setCompact(TestRequests.compact(7))),
          Command.of(m -> m.setAutoCompact(TestRequests.compact(7))),
          Command.of(m -> m.setPublishMember(MEMBER)),
          MemberChanges.add(MEMBER, true, 1),
          MemberChanges.addReadReplica(MEMBER),
          MemberChanges.remove(-5, false),
          MemberChanges.update(5, List.of("p")),
          MemberChanges.promote(5, true),
          Command.of(
              m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).setID(9).build())),
          Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(9).build())),
          Command.of(m ->
              m.setCheckpointLeases(
                  CheckpointLeasesRequest.newBuilder()
                      .setTerm(3)
                      .addAllCheckpoints(
                          List.of(
                              CheckpointLeasesRequest.Checkpoint.newBuilder()
                                  .setId(9)
                                  .setGrantIndex(0x102)
                                  .setMillis(0x101)
                                  .build()))
                      .build())),
          Command.of(m ->
              m.setExpireLease(
                  ExpireLeaseRequest.newBuilder()
                      .setTerm(3)
                      .setId(-2)
                      .setGrantIndex(0x101)
                      .build())),
          Command.of(m -> m.setAlarm(AlarmRequest.newBuilder().setMemberID(1).build())),
          Command.of(m -> m.setRaiseAlarm(AlarmMember.newBuilder().setMemberID(1).build())),
          Command.of(m ->
              m.setDowngrade(
                  HoldFeatureLevelRequest.newBuilder()
                      .setLevel(1)
                      .setDowngrade(
                          DowngradeInfo.newBuilder()
                              .setEnabled(true)
                              .setTargetVersion("0.4")
                              .build()))),
          Command.of(m ->
              m.setRaiseFeatureLevel(
                  RaiseFeatureLevelRequest.newBuilder().setLevel(0x102).setRelease("99.0"))),
          Command.of(
              m -> m.setSetQuota(SetQuotaCommand.newBuilder().setMaxBytes(0x101).setMaxKeys(0))),
          Command.of(m ->
              m.setDeleteQuota(
                  DeleteQuotaCommand.newBuilder().setPrefix(ByteString.copyFromUtf8("p")))),
          Command.of(m ->
              m.setCountQuotas(
                  CountQuotasRequest.newBuilder()
                      .setCompactRevision(-1)
                      .addCorrections(
                          CountQuotasRequest.Correction.newBuilder().setHistoryBytes(-2)))),
          Command.of(m -> m.setStandby(StandbyCommand.newBuilder().setCompact(7).setSequence(3))),
          TestAuthCommands.enable(),
          TestAuthCommands.disable(),
          TestAuthCommands.userAdd("u", "h"),
          TestAuthCommands.userDelete("u"),
          TestAuthCommands.changePassword("u", "h"),
          TestAuthCommands.grantRole("u", "r"),
          TestAuthCommands.revokeRole("u", "r"),
          TestAuthCommands.roleAdd("r"),
          TestAuthCommands.roleDelete("r"),
          TestAuthCommands.grant("r", Permission.Type.READWRITE, "a", "b"),
          TestAuthCommands.revoke("r", "a", "b"),
          TestAuthCommands.issueToken("u", "xy", 9));

  private static ByteString entry(List<Command> commands) {
    return EntryCodec.encode(ID, TIME_MILLIS, commands.stream().map(Command::encode).toList());
  }

  @Test
  void everyKindIsReadAsItWasWritten() throws IOException {
    ByteString entry = entry(COMMANDS);
    assertEquals(new CommandBatch(ID, COMMANDS), EntryCodec.decode(entry));
    assertEquals(ID, EntryCodec.peekId(entry));
    assertEquals(TIME_MILLIS, EntryCodec.peekTimeMillis(entry));

    LogEntry message = LogEntry.parseFrom(entry);
    assertEquals(entry, message.toByteString());
    assertEquals(
        EnumSet.complementOf(EnumSet.of(KindCase.KIND_NOT_SET)),
        message.getCommandsList().stream()
            .map(InternalRaftRequest::getKindCase)
            .collect(Collectors.toSet()));
  }

  @Test
  void anEntryMayHaveNoCommandsAndNoTime() {
    BatchId id = new BatchId(0, 0, 0);
    ByteString empty = EntryCodec.encode(id, List.of());
    assertEquals(EntryCodec.overheadBytes(), empty.size());
    assertEquals(new CommandBatch(id, List.of()), EntryCodec.decode(empty));
    assertEquals(0, EntryCodec.peekTimeMillis(empty));
  }

  @Test
  void rejectsAnEntryThatEndsWithinItsHeaderOrACommand() {
    ByteString entry = entry(List.of(PUT));
    for (int size = 0; size < entry.size(); size++) {
      if (size != EntryCodec.overheadBytes()) {
        assertRejected(entry.substring(0, size));
      }
    }
  }

  /** A member that ignored a field of a later release could diverge from those that know it. */
  @Test
  void rejectsAnUnknownFieldOfTheLogButNotOfAClient() {
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    assertRejected(entry(List.of(PUT)).concat(unknown.toByteString()));
    for (Command command : COMMANDS) {
      InternalRaftRequest message = command.toMessage();
      assertRejected(entryOf(message.toBuilder().setUnknownFields(unknown).build()));
      for (FieldDescriptor field : message.getAllFields().keySet()) {
        Message extended =
            ((Message) message.getField(field)).toBuilder().setUnknownFields(unknown).build();
        ByteString entry = entryOf(message.toBuilder().setField(field, extended).build());
        if (field.getMessageType().getFile().equals(LogProto.getDescriptor())) {
          assertRejected(entry);
        } else {
          assertEquals(1, EntryCodec.decode(entry).commands().size());
        }
      }
    }
  }

  @Test
  void rejectsMalformedEntries() throws IOException {
    LogEntry.Builder negativeTime = LogEntry.parseFrom(entry(List.of())).toBuilder();
    negativeTime.getHeaderBuilder().setTimeMillis(-1);
    assertRejected(negativeTime.build().toByteString());
    assertRejected(entry(List.of()).concat(entry(List.of()))); // a second header
    for (String command :
        List.of(
            "00",
            "1200", // no kind
            "12ffffffff0f", // a negative length
            "12040a020a05", // a key that is longer than its put
            "120f420d120b18ffffffffffffffffff01")) { // a negative checkpoint
      assertRejected(entry(List.of()).concat(ByteString.fromHex(command)));
    }
  }

  private static ByteString entryOf(InternalRaftRequest command) {
    return EntryCodec.encode(ID, List.of(new Command(command).encode()));
  }

  private static void assertRejected(ByteString entry) {
    assertThrows(EntryFormatException.class, () -> EntryCodec.decode(entry), entry::toString);
  }
}
