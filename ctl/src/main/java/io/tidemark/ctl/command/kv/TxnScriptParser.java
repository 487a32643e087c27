package io.tidemark.ctl.command.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.cli.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * Parses etcdctl's transaction syntax: comparisons, success requests and failure requests, one per
 * line, with a blank line after each group.
 */
public final class TxnScriptParser {
  private static final Pattern COMPARE =
      Pattern.compile(
          "(\\w+)\\((\"(?:[^\"\\\\]|\\\\.)*\")\\)\\s*([<=>!]+)\\s*(\"(?:[^\"\\\\]|\\\\.)*\")");
  private static final Pattern TOKEN =
      Pattern.compile("\"((?:[^\"\\\\]|\\\\.)*)\"|'([^']*)'|(\\S+)");

  private TxnScriptParser() {}

  public static TxnRequest parse(List<String> lines) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int section = 0;
    for (String line : lines) {
      String text = line.strip();
      if (text.indexOf('\uFFFD') >= 0) {
        throw invalid("invalid txn request: not valid UTF-8: " + text);
      }
      if (text.isEmpty()) {
        section++;
      } else if (section == 0) {
        txn.addCompare(parseCompare(text));
      } else if (section == 1) {
        txn.addSuccess(parseRequest(text));
      } else if (section == 2) {
        txn.addFailure(parseRequest(text));
      }
    }
    return txn.build();
  }

  private static Compare parseCompare(String text) {
    Matcher parts = COMPARE.matcher(text);
    if (!parts.matches()) {
      throw invalid("malformed comparison: " + text);
    }
    Compare.Builder compare =
        Compare.newBuilder().setKey(ByteString.copyFromUtf8(unquote(parts.group(2))));
    switch (parts.group(3)) {
      case "=" -> compare.setResult(Compare.CompareResult.EQUAL);
      case "!=" -> compare.setResult(Compare.CompareResult.NOT_EQUAL);
      case ">" -> compare.setResult(Compare.CompareResult.GREATER);
      case "<" -> compare.setResult(Compare.CompareResult.LESS);
      default -> throw invalid("unknown result op: " + parts.group(3));
    }
    String value = unquote(parts.group(4));
    switch (parts.group(1)) {
      case "ver", "version" ->
          compare.setTarget(Compare.CompareTarget.VERSION).setVersion(parseNumber(value, 10));
      case "c", "create" ->
          compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(parseNumber(value, 10));
      case "m", "mod" ->
          compare.setTarget(Compare.CompareTarget.MOD).setModRevision(parseNumber(value, 10));
      case "val", "value" ->
          compare.setTarget(Compare.CompareTarget.VALUE).setValue(ByteString.copyFromUtf8(value));
      case "lease" ->
          compare.setTarget(Compare.CompareTarget.LEASE).setLease(parseNumber(value, 16));
      default ->
          throw invalid(
              "malformed comparison: " + text + " (unknown target " + parts.group(1) + ")");
    }
    return compare.build();
  }

  private static long parseNumber(String text, int radix) {
    try {
      return Long.parseLong(text, radix);
    } catch (NumberFormatException e) {
      throw invalid("invalid txn compare request: " + text + " is not a number");
    }
  }

  private static RequestOp parseRequest(String line) {
    List<String> tokens = tokenize(line);
    String[] args = tokens.subList(1, tokens.size()).toArray(String[]::new);
    RequestOp.Builder op = RequestOp.newBuilder();
    switch (tokens.get(0)) {
      case "put" ->
          op.setRequestPut(parseArgs(new PutCommand(), args).buildRequest(ByteString.EMPTY));
      case "get" -> op.setRequestRange(parseArgs(new GetCommand(), args).buildRequest());
      case "del" -> op.setRequestDeleteRange(parseArgs(new DeleteCommand(), args).buildRequest());
      default -> throw invalid("invalid txn request: unknown command " + tokens.get(0));
    }
    return op.build();
  }

  private static <C> C parseArgs(C command, String[] args) {
    try {
      new CommandLine(command).setExpandAtFiles(false).parseArgs(args);
      return command;
    } catch (ParameterException e) {
      throw invalid("invalid txn request: " + e.getMessage());
    }
  }

  private static List<String> tokenize(String line) {
    List<String> tokens = new ArrayList<>();
    Matcher token = TOKEN.matcher(line);
    while (token.find()) {
      if (token.group(1) != null) {
        tokens.add(unquote("\"" + token.group(1) + "\""));
      } else {
        tokens.add(token.group(2) != null ? token.group(2) : token.group(3));
      }
    }
    return tokens;
  }

  /** Removes the double quotes of a string literal and resolves its escapes. */
  private static String unquote(String literal) {
    StringBuilder text = new StringBuilder();
    int i = 1;
    while (i < literal.length() - 1) {
      char c = literal.charAt(i++);
      if (c != '\\') {
        text.append(c);
        continue;
      }
      char escaped = literal.charAt(i++);
      switch (escaped) {
        case 'n' -> text.append('\n');
        case 'r' -> text.append('\r');
        case 't' -> text.append('\t');
        case '"', '\\' -> text.append(escaped);
        default -> throw invalid("unknown escape in " + literal);
      }
    }
    return text.toString();
  }

  private static CommandException invalid(String message) {
    return new CommandException(CommandException.INVALID_INPUT, message);
  }
}
