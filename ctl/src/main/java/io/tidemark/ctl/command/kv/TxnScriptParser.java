package io.tidemark.ctl.command.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import java.io.ByteArrayOutputStream;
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
          "(\\w+)\\((\"(?:[^\"\\\\]++|\\\\.)*+\")\\)\\s*([<=>!]+)\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\")");
  private static final Pattern TOKEN =
      Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"|'([^']*)'|(\\S+)");

  /** One of Go's escapes for a character, a byte or a code point; else plain text. */
  private static final Pattern LITERAL_PART =
      Pattern.compile(
          "\\\\(?:([abfnrtv\"\\\\])|(x\\p{XDigit}{2}|[0-3][0-7]{2})"
              + "|((?:u|U000\\p{XDigit}|U0010)\\p{XDigit}{4}))?|[^\\\\]+");

  private TxnScriptParser() {}

  public static TxnRequest parse(List<String> lines) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int section = 0;
    for (String line : lines) {
      String text = line.strip();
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
    Compare.Builder compare = Compare.newBuilder().setKey(unquote(parts.group(2)));
    switch (parts.group(3)) {
      case "=" -> compare.setResult(Compare.CompareResult.EQUAL);
      case "!=" -> compare.setResult(Compare.CompareResult.NOT_EQUAL);
      case ">" -> compare.setResult(Compare.CompareResult.GREATER);
      case "<" -> compare.setResult(Compare.CompareResult.LESS);
      default -> throw invalid("unknown result op: " + parts.group(3));
    }
    ByteString bytes = unquote(parts.group(4));
    String value = bytes.toStringUtf8();
    switch (parts.group(1)) {
      case "ver", "version" ->
          compare.setTarget(Compare.CompareTarget.VERSION).setVersion(parseNumber(value, 10));
      case "c", "create" ->
          compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(parseNumber(value, 10));
      case "m", "mod" ->
          compare.setTarget(Compare.CompareTarget.MOD).setModRevision(parseNumber(value, 10));
      case "val", "value" -> compare.setTarget(Compare.CompareTarget.VALUE).setValue(bytes);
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
    if (tokens.size() < 2) {
      throw invalid("invalid txn compare request: " + line);
    }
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
        tokens.add(ArgumentBytes.decode(unquote(token.group())));
      } else {
        tokens.add(token.group(2) != null ? token.group(2) : token.group(3));
      }
    }
    return tokens;
  }

  /** Removes the double quotes of a string literal and resolves its escapes. */
  private static ByteString unquote(String literal) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Matcher part = LITERAL_PART.matcher(literal).region(1, literal.length() - 1);
    while (part.find()) {
      String text = part.group();
      if (text.equals("\\")) {
        throw invalid("unknown escape in " + literal);
      } else if (part.group(1) != null) {
        bytes.write("\007\b\f\n\r\t\013\"\\".charAt("abfnrtv\"\\".indexOf(part.group(1))));
      } else if (part.group(2) != null) {
        bytes.write(Integer.decode("0" + part.group(2)));
      } else {
        text =
            part.group(3) == null
                ? text
                : Character.toString(Integer.parseInt(text.substring(2), 16));
        bytes.writeBytes(ArgumentBytes.encode(text).toByteArray());
      }
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }

  private static CommandException invalid(String message) {
    return new CommandException(CommandException.INVALID_INPUT, message);
  }
}
