package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code txn} command, which reads a transaction from standard input. */
@Command(
    name = "txn",
    description =
        "Run a transaction from standard input: comparisons, requests on success, requests on"
            + " failure; a blank line ends each group.")
public final class TxnCommand extends CliCommand implements Callable<Integer> {

  @Option(
      names = {"-i", "--interactive"},
      description = "Prompt for each group.")
  boolean interactive;

  @Parameters(arity = "0..*", hidden = true)
  List<String> args = List.of();

  @Override
  public Integer call() throws IOException {
    if (!args.isEmpty()) {
      throw CommandException.badArguments("txn command does not accept argument");
    }
    TxnRequest request;
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(context().in(), StandardCharsets.ISO_8859_1))) {
      List<String> lines = interactive ? prompt(reader) : reader.lines().toList();
      request = TxnScriptParser.parse(lines.stream().map(ArgumentBytes::decodeLatin1).toList());
    }
    context().printer().txn(context().call(connection -> connection.kv().txn(request)));
    return 0;
  }

  private List<String> prompt(BufferedReader reader) {
    List<String> lines = new ArrayList<>();
    for (String group :
        List.of(
            "compares:",
            "success requests (get, put, del):",
            "failure requests (get, put, del):")) {
      out().print(group + "\n");
      out().flush();
      reader.lines().takeWhile(line -> !line.isBlank()).forEach(lines::add);
      lines.add("");
    }
    return lines;
  }
}
