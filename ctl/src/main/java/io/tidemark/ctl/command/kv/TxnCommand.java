package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code txn} command, which reads a transaction from standard input. */
@Command(
    name = "txn",
    description =
        "Run a transaction from standard input: comparisons, requests on success, requests on"
            + " failure; a blank line ends each group.")
public final class TxnCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(
      names = {"-i", "--interactive"},
      description = "Prompt for each group.")
  boolean interactive;

  public TxnCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    TxnRequest request;
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(context.in(), StandardCharsets.UTF_8))) {
      request =
          new TxnScriptParser(context)
              .parse(interactive ? prompt(reader) : reader.lines().toList());
    }
    Printer printer = context.printer();
    try (ClusterConnection clusterConnection = context.connect()) {
      printer.txn(
          clusterConnection
              .withCommandTimeout(KVGrpc.newBlockingStub(clusterConnection.channel()))
              .txn(request));
    }
    return 0;
  }

  private List<String> prompt(BufferedReader reader) {
    List<String> lines = new ArrayList<>();
    for (String group :
        List.of(
            "compares:",
            "success requests (get, put, del):",
            "failure requests (get, put, del):")) {
      context.out().print(group + "\n");
      context.out().flush();
      reader.lines().takeWhile(line -> !line.isBlank()).forEach(lines::add);
      lines.add("");
    }
    return lines;
  }
}
