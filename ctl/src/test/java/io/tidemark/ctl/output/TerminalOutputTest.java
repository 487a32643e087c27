package io.tidemark.ctl.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.mvccpb.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class TerminalOutputTest {
  private static final StatusResponse STATUS =
      StatusResponse.newBuilder()
          .setHeader(ResponseHeader.newBuilder().setMemberId(0xab))
          .setLeader(0xab)
          .setVersion("3.7.0")
          .setStorageVersion("3.7.0+tidemark.0.5.0.level.1")
          .setDbSize(25_000)
          .setDbSizeInUse(20_000)
          .build();
  private static final EndpointStatus.Lag LAG = new EndpointStatus.Lag(31, 30, 61, 1, 40);

  private static String printed(boolean terminal, Consumer<TextOutput> action) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    action.accept(new TextOutput(new PrintStream(bytes, true, UTF_8), terminal));
    return bytes.toString(UTF_8);
  }

  private static Printer simple(TextOutput out) {
    return new SimplePrinter(out, SimplePrinter.Content.ALL, false);
  }

  @Test
  void storedBytesAreEscapedOnTerminalAndInLockOutput() {
    var kv =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFrom(new byte[] {'k', '\n', (byte) 0x9b}))
            .setValue(ByteString.copyFromUtf8("é\033\n\tx"));
    var response = RangeResponse.newBuilder().addKvs(kv).build();
    assertEquals("k\\n\\x9b\né\\x1b\n  \tx\n", printed(true, out -> simple(out).range(response)));
    assertEquals("k\\n\\x9b\né\\x1b\\n\\tx\n", printed(false, out -> simple(out).holder(response)));
  }

  @Test
  void longTextIsNotSplitWithinCharacters() {
    String text = "aé語😀".repeat(10_000);
    assertEquals(text, printed(true, out -> out.print(text)));
  }

  @Test
  void everyCharacterIsEscapedAlikeAmongAsciiAndOtherText() {
    for (char next = 0; next < 0x100; next++) {
      String text = "a" + next;
      assertEquals(
          printed(true, out -> out.print("é" + text)), "é" + printed(true, out -> out.print(text)));
    }
  }

  @Test
  void longJsonIsNotSplitWithinCharacters() {
    String text = "aé語😀".repeat(10_000);
    var response = StatusResponse.newBuilder().addErrors(text).addErrors("\u009b").build();
    assertEquals(
        "{\"errors\":[\"" + text + "\",\"\\u009b\"]}\n",
        printed(false, out -> new JsonPrinter(out, false).other(response)));
  }

  @Test
  void statusIsSummarizedWithNames() {
    var endpoints = List.of(new EndpointStatus("https://10.0.1.11:2379", STATUS, LAG, "m1"));
    assertEquals(
        """
        NAME  ENDPOINT                ROLE    VERSION  DB SIZE  IN USE  LAG
        m1    https://10.0.1.11:2379  leader  3.7.0    25 kB    20 kB   1
        """,
        printed(true, out -> simple(out).endpointStatus(endpoints)));
  }

  @Test
  void statusFitsEightyColumnsWithAllItsText() {
    StatusResponse status = STATUS.toBuilder().addErrors("#".repeat(200)).build();
    for (int length = 1; length < 120; length += 7) {
      var endpoints =
          List.of(
              new EndpointStatus("@".repeat(length), status, LAG, "n".repeat(length)),
              new EndpointStatus("b:1", STATUS, null, null));
      String table = printed(true, out -> new TablePrinter(out, false).endpointStatus(endpoints));
      for (String text :
          List.of(table, printed(true, out -> simple(out).endpointStatus(endpoints)))) {
        assertTrue(text.lines().allMatch(line -> line.length() <= 80), text);
        assertEquals(length, text.chars().filter(c -> c == '@').count(), text);
        assertEquals(200, text.chars().filter(c -> c == '#').count(), text);
      }
      for (String heading : TableColumns.STATUS) {
        assertEquals(
            !heading.equals("downgrade target version"),
            table.contains(heading.toUpperCase(Locale.ROOT)),
            table);
      }
    }
  }
}
