package io.tidemark.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.command.cluster.LagClient;
import io.tidemark.ctl.command.kv.TxnScriptParser;
import io.tidemark.ctl.output.EndpointStatus;
import io.tidemark.mvcc.model.KeyRange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CommandArgumentsTest {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Runs a command that fails before it connects, and returns its exit code and error message. */
  private static String runFailing(Map<String, String> env, String... args) {
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    PrintStream err = new PrintStream(errors, true, StandardCharsets.UTF_8);
    PrintStream out = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
    int exitCode = CtlMain.run(args, env, InputStream.nullInputStream(), out, err);
    return exitCode + " " + errors.toString(StandardCharsets.UTF_8).lines().findFirst().orElse("");
  }

  private static String runFailing(String... args) {
    return runFailing(Map.of(), args);
  }

  @Test
  void parsesKeyRanges() {
    assertEquals(
        new KeyRange(bytes("a"), ByteString.EMPTY), KeyRangeArgument.of("a", "", false, false));
    assertEquals(new KeyRange(bytes("a"), bytes("z")), KeyRangeArgument.of("a", "z", false, false));
    assertEquals(
        new KeyRange(bytes("ab"), bytes("ac")), KeyRangeArgument.of("ab", "", true, false));
    assertEquals(new KeyRange(bytes("a"), ZERO), KeyRangeArgument.of("a", "", false, true));
    assertEquals(new KeyRange(ZERO, ZERO), KeyRangeArgument.of("", "", true, false));
    ByteString high = ByteString.copyFrom(new byte[] {'a', (byte) 0xff});
    assertEquals(bytes("b"), KeyRange.prefix(high).rangeEnd());
    assertEquals(ZERO, KeyRange.prefix(ByteString.copyFrom(new byte[] {(byte) 0xff})).rangeEnd());
  }

  @Test
  void theCommandIsFoundAfterOptionsAndByAliasOrAbbreviation() {
    String notANumber = "1 Error: strconv.ParseInt: parsing \"x\": invalid syntax";
    assertEquals(
        notANumber, runFailing("--hex", "-w", "json", "--endpoints=a:1", "compaction", "x"));
    assertEquals(notANumber, runFailing("--endpoints", "get", "compaction", "x"));
    assertEquals(notANumber, runFailing("compact", "x"));
    assertEquals(notANumber, runFailing("comp", "x"));
  }

  @Test
  void aMistypedCommandOrFlagGetsASuggestion() {
    Map.of(
            "gte a", "get",
            "lease grnat 1", "grant",
            "member lsit", "list",
            "snapshto save a", "snapshot",
            "get a --prefx", "--prefix",
            "get a --keys", "--keys-only",
            "--endpoint=a:1 get a", "--endpoints",
            "lease list --writeout json", "--write-out",
            "get a --nonsense", "",
            "nonsense", "")
        .forEach(
            (line, name) -> assertEquals(name, suggestion(ProgramName.TIDEMARKCTL, line), line));
    assertEquals("--data-dir", suggestion(ProgramName.ETCDUTL, "snapshot restore a --datadir=b"));
    assertEquals("status", suggestion(ProgramName.ETCDUTL, "snapshot stauts a"));
  }

  private static String suggestion(ProgramName program, String line) {
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    PrintStream err = new PrintStream(errors, true, StandardCharsets.UTF_8);
    var context = new CliContext(new GlobalOptions(), InputStream.nullInputStream(), err, err);
    CtlMain.run(program, line.split(" ", -1), Map.of(), context);
    return errors
        .toString(StandardCharsets.UTF_8)
        .replaceFirst("(?s).*Did you mean '(.*?)'.*|.*", "$1");
  }

  @Test
  void optionsMayPrecedeTheirCommand() {
    assertEquals("4 Error: bad sort order XX", runFailing("--order", "XX", "-wjson", "get", "a"));
    assertEquals(
        "4 Error: unknown consistency flag \"list\"",
        runFailing("member", "--consistency", "list", "list"));
    assertEquals(runSuccessfully("member", "add", "-h"), runSuccessfully("help", "member", "add"));
    assertEquals(
        "128 Error: unknown shorthand flag: 'e' in -ello", runFailing("put", "a", "-hello"));
  }

  private static GlobalOptions parseOptions(Map<String, String> env, String... args) {
    PrintStream out = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
    CliContext context =
        new CliContext(new GlobalOptions(), InputStream.nullInputStream(), out, out);
    assertEquals(0, CtlMain.run(ProgramName.TIDEMARKCTL, args, env, context));
    return context.options();
  }

  @Test
  void booleanFlagsOverrideTheEnvironment() {
    Map<String, String> env = Map.of("TIDEMARKCTL_HEX", "1");
    assertTrue(parseOptions(env, "version").hex);
    assertTrue(parseOptions(env, "version", "--hex").hex);
    assertFalse(parseOptions(env, "--hex=false", "version").hex);
    assertFalse(parseOptions(Map.of(), "--hex", "version", "--hex=0").hex);
    assertEquals(
        "128 Error: Invalid value for option '--hex': 'no' is not a boolean; the valid values are true and false",
        runFailing("version", "--hex=no"));
  }

  @Test
  void insecureTransportSelectsTlsForEndpointsWithoutAScheme() {
    String mixed = "128 Error: cannot mix TLS and plaintext endpoints";
    assertEquals(
        mixed, runFailing("get", "a", "--endpoints=a:1,http://b:1", "--insecure-transport=false"));
    assertEquals(
        mixed, runFailing("get", "a", "--endpoints=a:1,https://b:1", "--insecure-transport"));
    assertEquals(mixed, runFailing("get", "a", "--endpoints=a:1,https://b:1"));
  }

  @Test
  void readCommandsRejectUnknownConsistency() {
    String expected = "4 Error: unknown consistency flag \"x\"";
    assertEquals(expected, runFailing("get", "k", "--consistency=x"));
    assertEquals(expected, runFailing("member", "list", "--consistency=x"));
  }

  @Test
  void snapshotSaveRejectsMultipleEndpoints() {
    assertEquals(
        "128 Error: snapshot must be requested to one selected node, not multiple [a:1 b:2]",
        runFailing("snapshot", "save", "file", "--endpoints=a:1,b:2"));
  }

  @Test
  void helpBeforeACommandListsAllCommands() {
    assertEquals(runSuccessfully("--help"), runSuccessfully("--help", "version"));
  }

  private static String runSuccessfully(String... args) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
    assertEquals(0, CtlMain.run(args, Map.of(), InputStream.nullInputStream(), out, out));
    return output.toString(StandardCharsets.UTF_8);
  }

  @Test
  void usageErrorsMatchEtcdctlMessagesAndExitCodes() {
    assertEquals(
        "128 Error: get command needs one argument as key and an optional argument as range_end",
        runFailing("get"));
    assertEquals(
        "128 Error: too many arguments, only accept one argument when `--prefix` or `--from-key`"
            + " is set",
        runFailing("get", "a", "b", "--prefix"));
    assertEquals("4 Error: bad sort order XX", runFailing("get", "a", "--order", "XX"));
    assertEquals(
        "4 Error: bogus not supported as output format", runFailing("get", "a", "-w", "bogus"));
    assertEquals(
        "128 Error: put command needs 1 argument and input from stdin or 2 arguments",
        runFailing("put"));
    assertEquals(
        "1 Error: strconv.ParseInt: parsing \"x\": invalid syntax", runFailing("compaction", "x"));
    assertEquals(
        "128 Error: bad lease ID (strconv.ParseInt: parsing \"zz\": invalid syntax), expecting ID in Hex",
        runFailing("put", "a", "b", "--lease=zz"));
    assertEquals("128 Error: member name not provided", runFailing("member", "add"));
    assertEquals("128 Error: too many arguments", runFailing("member", "add", "a", "b"));
    assertEquals("128 Error: member peer urls not provided", runFailing("member", "add", "a"));
    assertEquals("128 Error: member peer urls not provided", runFailing("member", "update", "7"));
    assertEquals("128 Error: member ID is not provided", runFailing("member", "remove"));
    assertEquals("128 Error: unknown flag: --bogus", runFailing("get", "a", "--bogus"));
    assertEquals(
        "128 Error: endpoint \"nowhere\" is not host:port or a URL",
        runFailing("get", "a", "--endpoints=nowhere"));
    assertEquals(
        "128 Error: an endpoint cannot hold credentials; use --user",
        runFailing("endpoint", "health", "--endpoints=http://root:secret@127.0.0.1:1"));
    assertEquals(
        "128 Error: endpoint \"elsewhere\" is not host:port or a URL",
        runFailing(Map.of("TIDEMARKCTL_ENDPOINTS", "elsewhere"), "get", "a"));
    assertEquals(
        "128 Error: endpoint \"nowhere\" is not host:port or a URL",
        runFailing(
            Map.of("TIDEMARKCTL_ENDPOINTS", "elsewhere"), "--endpoints", "nowhere", "ge", "a"));
  }

  @Test
  void parsesEndpoints() {
    assertEquals(
        List.of(
            new ClientEndpoint("127.0.0.1:1", "127.0.0.1", 1, false, false),
            new ClientEndpoint("https://[::1]:2", "::1", 2, true, false),
            new ClientEndpoint("http://node_1:3/", "node_1", 3, false, true)),
        ClientEndpoint.parseAll("127.0.0.1:1,https://[::1]:2, http://node_1:3/"));
    assertEquals("[::1]:2", ClientEndpoint.parse("https://[::1]:2").authority());
  }

  private static TxnRequest parseTxn(String text) {
    return TxnScriptParser.parse(text.lines().toList());
  }

  @Test
  void parsesTxnScripts() {
    assertEquals(
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(bytes("key1"))
                    .setResult(Compare.CompareResult.GREATER)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(0))
            .addCompare(
                Compare.newBuilder()
                    .setKey(bytes("a\"b"))
                    .setResult(Compare.CompareResult.NOT_EQUAL)
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setValue(bytes("x y")))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(
                        PutRequest.newBuilder()
                            .setKey(bytes("key1"))
                            .setValue(bytes("over wrote"))))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestRange(
                        RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"))))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes("k")).setPrevKv(true)))
            .build(),
        parseTxn(
            """
            mod("key1") > "0"
            value("a\\"b") != "x y"

            put key1 "over wrote"
            get k --prefix

            del k --prev-kv

            """));
    assertEquals(TxnRequest.getDefaultInstance(), parseTxn(""));
  }

  @Test
  void txnScriptsCarryLongAndBinaryValues() {
    for (int b = 0; b < 256; b++) {
      ByteString value = bytes("\uFFFD💀").concat(ByteString.copyFrom(new byte[] {(byte) b}));
      assertEquals(value, putValue("\"\uFFFD💀\\x%02x\"".formatted(b)));
    }
    assertEquals(bytes("💀\n".repeat(100_000)), putValue('"' + "💀\\n".repeat(100_000) + '"'));
  }

  private static ByteString putValue(String literal) {
    return parseTxn("\nput key " + literal).getSuccess(0).getRequestPut().getValue();
  }

  @Test
  void rejectsMalformedTxnScripts() {
    CommandException compare = assertThrows(CommandException.class, () -> parseTxn("mod(key) > 0"));
    assertEquals("malformed comparison: mod(key) > 0", compare.getMessage());
    assertEquals(3, compare.exitCode());
    CommandException request = assertThrows(CommandException.class, () -> parseTxn("\nfetch a"));
    assertEquals("invalid txn request: unknown command fetch", request.getMessage());
  }

  @Test
  void parsesLag() throws IOException {
    assertEquals(
        new EndpointStatus.Lag(12, 11, 100, 5, 40),
        LagClient.parse(
            "{\"appliedIndex\":\"95\",\"appliedRevision\":12,\"dispatchedRevision\":\"11\",\"leaderCommitIndex\":100,\"leaderCommitAgeMillis\":40}"));
    assertEquals(
        new EndpointStatus.Lag(12, 12, 100, 0, 0),
        LagClient.parse(
            "{\"appliedIndex\":101,\"appliedRevision\":12,\"dispatchedRevision\":12,\"leaderCommitIndex\":100,\"leaderCommitAgeMillis\":0}"));
    assertEquals(null, LagClient.parse("{}"));
  }
}
