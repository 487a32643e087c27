package io.tidemark.statemachine.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.testing.TestAuthCommands;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks the encoding of auth commands against docs/internals/format.md. */
final class AuthCommandCodecTest {
  private static final BatchId ID = new BatchId(1, 2, 3);

  private static final Map<Command, String> GOLDEN =
      Map.ofEntries(
          Map.entry(
              new Command.Authenticated(
                  new AuthInfo("u", 7), new Command.Put(TestRequests.put("k", "v"))),
              "20" + "00000014" + "0000000000000007" + "00000001" + "75" + "01" + "0a016b120176"),
          Map.entry(TestAuthCommands.enable(), "21" + "00000000"),
          Map.entry(TestAuthCommands.disable(), "22" + "00000000"),
          Map.entry(
              TestAuthCommands.userAdd("u", "h"), "23" + "00000009" + "0a01752204" + "61413d3d"),
          Map.entry(
              TestAuthCommands.userWithoutPassword("u"), "23" + "00000007" + "0a0175" + "1a020801"),
          Map.entry(TestAuthCommands.userDelete("u"), "24" + "00000003" + "0a0175"),
          Map.entry(
              TestAuthCommands.changePassword("u", "h"),
              "25" + "00000009" + "0a01751a04" + "61413d3d"),
          Map.entry(TestAuthCommands.grantRole("u", "r"), "26" + "00000006" + "0a0175120172"),
          Map.entry(TestAuthCommands.revokeRole("u", "r"), "27" + "00000006" + "0a0175120172"),
          Map.entry(TestAuthCommands.roleAdd("r"), "28" + "00000003" + "0a0172"),
          Map.entry(TestAuthCommands.roleDelete("r"), "29" + "00000003" + "0a0172"),
          Map.entry(
              TestAuthCommands.grant("r", Permission.Type.READWRITE, "a", "b"),
              "2a" + "0000000d" + "0a0172" + "1208" + "080212016" + "11a0162"),
          Map.entry(
              TestAuthCommands.revoke("r", "a", "b"),
              "2b" + "00000009" + "0a0172" + "1201611a0162"),
          Map.entry(
              TestAuthCommands.issueToken("u", "xy", 9),
              "2c" + "00000013" + "0000000000000009" + "00000001" + "75" + "00000002" + "7879"));

  private static ByteString entry(String hex) {
    return EntryCodec.encode(ID, List.of(ByteString.copyFrom(HexFormat.of().parseHex(hex))));
  }

  @Test
  void writesAndReadsTheDocumentedBytes() {
    GOLDEN.forEach(
        (command, bytes) -> {
          assertEquals(bytes, HexFormat.of().formatHex(command.encode().toByteArray()));
          assertEquals(List.of(command), EntryCodec.decode(entry(bytes)).commands());
        });
  }

  @Test
  void rejectsMalformedCommands() {
    for (String bytes :
        List.of(
            "20" + "00000004" + "00000000", // truncated auth revision
            // user name longer than the command
            "20" + "0000000c" + "0000000000000007" + "00000009",
            "20" + "0000000c" + "0000000000000007" + "ffffffff",
            "20" + "0000000d" + "0000000000000007" + "00000001" + "75", // no inner command
            // nested authenticated command
            "20" + "0000000d" + "0000000000000007" + "00000000" + "20",
            "20" + "0000000d" + "0000000000000007" + "00000000" + "ff", // unknown kind
            "21" + "00000001" + "ff", // malformed message
            "2c" + "00000009" + "0000000000000009" + "00",
            "2c" + "00000011" + "0000000000000009" + "00000000" + "00000000" + "00",
            "2d" + "00000000")) {
      assertThrows(EntryFormatException.class, () -> EntryCodec.decode(entry(bytes)), bytes);
    }
  }
}
