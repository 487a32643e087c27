package io.tidemark.ctl.command;

import com.google.protobuf.Message;
import io.grpc.StatusRuntimeException;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.output.FieldsPrinter;
import io.tidemark.ctl.output.JsonPrinter;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.ProtobufPrinter;
import io.tidemark.ctl.output.SimplePrinter;
import io.tidemark.ctl.output.TablePrinter;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * The state shared by all commands: global options and standard streams, with factories for
 * connections and printers. Confined to the main thread.
 */
public record CliContext(GlobalOptions options, InputStream in, PrintStream out, PrintStream err) {

  public List<ClientEndpoint> endpoints() {
    return parse(options.endpointList());
  }

  private List<ClientEndpoint> parse(String list) {
    try {
      return ClientEndpoint.parseAll(list);
    } catch (CommandException e) {
      int exitCode = list.isEmpty() ? CommandException.BAD_CONNECTION : CommandException.ERROR;
      throw options.etcdTool ? new CommandException(exitCode, String.valueOf(e.getMessage())) : e;
    }
  }

  public ClusterConnection connect() {
    var unused = printer(); // rejects an unknown format before a request changes anything

    options.readPipedPassword(in, out);
    String list = options.endpointList();
    List<ClientEndpoint> valid = options.etcdTool ? ClientEndpoint.parseValid(list) : List.of();
    return ClusterConnection.openWhenListening(options, valid.isEmpty() ? parse(list) : valid);
  }

  /**
   * Connects to one member. etcdctl waits for it, whereas tidemarkctl reports it as down at once.
   */
  public ClusterConnection connect(ClientEndpoint endpoint) {
    options.readPipedPassword(in, out);
    return options.etcdTool
        ? ClusterConnection.openWhenListening(options, List.of(endpoint))
        : ClusterConnection.open(options, List.of(endpoint));
  }

  /** Connects, runs the RPCs of {@code calls}, and disconnects. */
  public <T> T call(Function<ClusterConnection, T> calls) {
    try (ClusterConnection connection = connect()) {
      return calls.apply(connection);
    }
  }

  public Printer printer() {
    return printer(SimplePrinter.Content.ALL);
  }

  public Printer printer(SimplePrinter.Content content) {
    return switch (format()) {
      case "simple" -> new SimplePrinter(out, content, options.hex);
      case "json" -> new JsonPrinter(out, options.hex);
      case "fields" -> new FieldsPrinter(out, options.hex);
      case "protobuf" -> new ProtobufPrinter(out);
      case "table" -> new TablePrinter(out, options.etcdTool);
      default -> throw CommandException.badFeature("unsupported output format");
    };
  }

  /** Returns the exit code for a failed RPC. etcdctl has none for an unreachable cluster. */
  public int exitCode(StatusRuntimeException failure) {
    return options.etcdTool ? CommandException.ERROR : RpcErrorFormatter.exitCode(failure);
  }

  /**
   * Prints a response that supports only the simple, json and protobuf formats.
   *
   * @param simple the text for the simple format
   */
  public void printMessage(Message message, String simple) {
    switch (format()) {
      case "simple" -> out.print(simple);
      case "json", "protobuf" -> printer().other(message);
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
