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
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The {@code txn} command, which reads a transaction from standard input. */
@Command(
    name = "txn",
    description =
        "Run a transaction from standard input: comparisons, requests on success, requests on"
            + " failure; a blank line ends each group.")
public final class TxnCommand implements Callable<Integer> {
  private final CliContext context;

  public TxnCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    TxnRequest request;
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(context.in(), StandardCharsets.UTF_8))) {
      request = new TxnScriptParser(context).parse(reader.lines().toList());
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
}
