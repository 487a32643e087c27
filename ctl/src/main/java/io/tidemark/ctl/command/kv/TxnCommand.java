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

/** {@code txn}, read from standard input. */
@Command(
    name = "txn",
    description =
        "Run a transaction from standard input: comparisons, requests on success, requests on"
            + " failure; a blank line ends each group.")
public final class TxnCommand implements Callable<Integer> {
  private final CliContext session;

  public TxnCommand(CliContext session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    TxnRequest request;
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(session.in(), StandardCharsets.UTF_8))) {
      request = new TxnScriptParser(session).parse(reader.lines().toList());
    }
    Printer printer = session.printer();
    try (ClusterConnection connection = session.connect()) {
      printer.txn(connection.limited(KVGrpc.newBlockingStub(connection.channel())).txn(request));
    }
    return 0;
  }
}
