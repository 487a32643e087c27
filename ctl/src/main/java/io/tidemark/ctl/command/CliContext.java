package io.tidemark.ctl.command;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.output.JsonPrinter;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.SimplePrinter;
import io.tidemark.ctl.output.TablePrinter;
import io.tidemark.ctl.output.TextOutput;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * The state shared by all commands: global options and standard streams, with factories for
 * connections and printers. Confined to the main thread.
 */
public record CliContext(GlobalOptions options, InputStream in, TextOutput out, TextOutput err) {

  /** Creates a context whose streams are not terminals. */
  public CliContext(GlobalOptions options, InputStream in, PrintStream out, PrintStream err) {
    this(options, in, new TextOutput(out, false), new TextOutput(err, false));
  }

  public List<ClientEndpoint> endpoints() {
    return ClientEndpoint.parseAll(options.endpointList());
  }

  public ClusterConnection connect() {
    var unused = printer(); // rejects an unknown format before a request changes anything
    return ClusterConnection.openWhenListening(options, endpoints());
  }

  /** Connects to one member, without waiting for it to listen. */
  public ClusterConnection connect(ClientEndpoint endpoint) {
    return ClusterConnection.open(options, List.of(endpoint));
  }

  /** Connects, runs the RPCs of {@code calls}, and disconnects. */
  public <T> T call(Function<ClusterConnection, T> calls) {
    try (ClusterConnection connection = connect()) {
      return calls.apply(connection);
    }
  }

  /** Like {@link #call}, for RPCs that etcd lacks. Its error then names {@code feature}. */
  public <T> T callTidemark(String feature, Function<ClusterConnection, T> calls) {
    try {
      return call(calls);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        throw CommandException.badFeature(feature + " needs a Tidemark server");
      }
      throw e;
    }
  }

  public Printer printer() {
    return printer(SimplePrinter.Content.ALL);
  }

  public Printer printer(SimplePrinter.Content content) {
    return switch (format()) {
      case "simple" -> new SimplePrinter(out, content, options.hex);
      case "json" -> new JsonPrinter(out, options.hex);
      case "table" -> new TablePrinter(out, options.etcdutl);
      default -> throw CommandException.unsupportedFormat(options.writeOut);
    };
  }

  /**
   * Prints a response that supports only the simple and json formats.
   *
   * @param simple the text for the simple format
   */
  public void printMessage(Message message, String simple) {
    switch (format()) {
      case "simple" -> out.print(simple);
      case "json" -> printer().other(message);
      default -> throw CommandException.unsupportedFormat(options.writeOut);
    }
  }

  /** Returns a builder for a child process with the standard streams and locale of the user. */
  public static ProcessBuilder childProcess(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    // The launcher script overrode LC_ALL for this JVM.
    String locale = System.getProperty("tidemark.caller.lc.all");
    if (locale != null) {
      builder.environment().compute("LC_ALL", (name, current) -> locale.isEmpty() ? null : locale);
    }
    return builder;
  }

  /** Returns {@code --write-out} in lower case. */
  public String format() {
    return options.writeOut.toLowerCase(Locale.ROOT);
  }
}
